import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { ensureImage } from '../../../src/runtime/images/ensure-image.ts'

describe('an image', () => {
  const missing = new DockerError('not-found', 'pull image x: no such image')
  const ensure = async (
    pull: 'always' | 'missing' | 'never',
    isPresent: boolean,
    answer: Error | 'ok',
  ) => {
    const calls: string[] = []
    const info = {
      Id: 'x',
      RepoTags: [],
      RepoDigests: [],
      RootFS: { Layers: [] },
      Created: '',
      Architecture: '',
      Os: '',
      Size: 0,
    }
    const config = {
      Env: [],
      Labels: {},
      ExposedPorts: {},
      Volumes: {},
      Cmd: null,
      Entrypoint: null,
    }
    const docker = {
      inspectImage: async () => (isPresent ? { ...info, Config: config } : undefined),
      pullImage: async () => {
        calls.push('pull')
        if (answer !== 'ok') throw answer
      },
    }
    const options = { signal: new AbortController().signal, onPull: () => {} }
    const result = await ensureImage(docker, { image: 'x', pull }, options).catch(
      (error) => error.code,
    )
    return [...calls, result]
  }
  test('is pulled according to its pull policy', async () => {
    assert.deepEqual(await ensure('missing', true, missing), [undefined])
    assert.deepEqual(await ensure('missing', false, 'ok'), ['pull', undefined])
    assert.deepEqual(await ensure('missing', false, missing), ['pull', 'image'])
    assert.deepEqual(await ensure('never', false, 'ok'), ['image'])
    assert.deepEqual(await ensure('always', true, 'ok'), ['pull', undefined])
    assert.deepEqual(await ensure('always', false, missing), ['pull', 'image'])
  })
  test('that is present is used with a warning if `pull: always` fails', async () => {
    const [, warning] = await ensure('always', true, missing)
    assert.match(String(warning), /uses the local image.*no such image/)
  })
})
