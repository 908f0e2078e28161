import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { deferred } from '../../../src/lib/async.ts'
import {
  createImageFetcher,
  type ImageFetcherOptions,
} from '../../../src/runtime/images/image-fetcher.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const identity = {
  image: 'web',
  image_id: 'sha256:2',
  image_mark: '',
  image_digest: 'web@sha256:1',
  image_arch: 'amd64',
}

/** An engine on `arch`, whose registry has the image for amd64. */
const openFetcher = (pullImage: ImageFetcherOptions['docker']['pullImage'], arch = 'amd64') => {
  const [fetched, asked]: [string[], string[]] = [[], []]
  const docker = {
    pullImage,
    version: async () => ({ Arch: arch }),
    inspectImage: async () => ({ Architecture: 'amd64' }),
    tagImage: async () => {},
  } as unknown as ImageFetcherOptions['docker']
  const { sync } = createImageFetcher({
    docker,
    remoteEngines: () => [],
    findLogin: async (digest) => void asked.push(digest),
    onFetched: async ({ image }) => void fetched.push(image),
    onChange() {},
    log: recordingLogger(),
    signal: new AbortController().signal,
  })
  const description = () => sync([identity]).get(identity.image_id)?.description ?? ''
  return { sync, description, fetched, asked }
}

describe('a fetch', () => {
  test('goes on when the engine shows the image before the pull has ended', async () => {
    // With a real engine this moment lasts a few milliseconds.
    const pull = deferred()
    const { sync, fetched } = openFetcher(async (_, options) => {
      await pull.promise
      options?.signal?.throwIfAborted()
    })
    sync([identity])
    assert.equal(sync([], [identity]).size, 1)
    pull.resolve()
    await untilEqual(() => [...fetched], ['web'])
    await setImmediate()
    // The first caller may have found the image before it had its name.
    assert.deepEqual([sync([], [identity]).size, sync([], [identity]).size], [1, 0])
  })

  test('fails if the registry has the image only for another processor', async () => {
    const { sync, description, fetched } = openFetcher(async () => {}, 'arm64')
    await untilMatch(description, /its registry has it for amd64, and this host is arm64/)
    sync([])
    assert.deepEqual(fetched, [])
  })

  test('asks for a login only if the registry refuses', async () => {
    for (const [code, count] of [
      ['denied', 1],
      ['server', 0],
    ] as const) {
      const { sync, description, asked } = openFetcher(() =>
        Promise.reject(new DockerError(code, code)),
      )
      await untilMatch(description, new RegExp(code))
      sync([])
      assert.equal(Math.min(1, asked.length), count)
    }
  })
})
