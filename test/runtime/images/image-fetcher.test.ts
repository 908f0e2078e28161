import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import {
  createImageFetcher,
  type ImageFetcherOptions,
} from '../../../src/runtime/images/image-fetcher.ts'
import { untilEqual } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

test('an image is tagged even if its pull is aborted just after the image has arrived', async () => {
  const digest = 'web@sha256:1'
  const names = new Set<string>()
  // With a real engine this moment lasts a few milliseconds.
  const docker = {
    inspectImage: async (name: string) => (names.has(name) ? { Id: 'sha256:2' } : undefined),
    pullImage: async (name: string, { signal }: { signal: AbortSignal }) => {
      names.add(name)
      await once(signal, 'abort')
      throw signal.reason
    },
    tagImage: async (_: string, name: string) => void names.add(name),
  } as unknown as ImageFetcherOptions['docker']
  const { signal } = new AbortController()
  const log = recordingLogger()
  const fetcher = createImageFetcher({
    docker,
    remoteEngines: () => [],
    onChange() {},
    log,
    signal,
  })

  fetcher.sync([{ image: 'web', image_id: 'sha256:2', image_mark: '', image_digest: digest }])
  assert.deepEqual([...names], [digest])
  fetcher.sync([])
  await untilEqual(() => [...names], [digest, 'web'])
})
