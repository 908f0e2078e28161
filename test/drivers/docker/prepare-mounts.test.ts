import assert from 'node:assert/strict'
import { test } from 'node:test'
import { catchDockerError, errorKind, http, withFakeEngine } from './fake-engine.ts'

test('a mount option that the engine would ignore is refused, and no container is created', () =>
  withFakeEngine(
    (socket) => socket.end(http(201, '{"Id": "a", "Warnings": []}')),
    async ({ docker }) => {
      const mount = { Type: 'volume', Source: 'data', Target: '/a' } as const
      const create = (VolumeOptions: object) =>
        docker.createContainer('web', {
          Image: 'app',
          HostConfig: { Mounts: [{ ...mount, VolumeOptions }] },
        })
      assert.equal((await create({ NoCopy: true })).Id, 'a')
      const error = await catchDockerError(create({ Subpath: 'web' }))
      assert.deepEqual(errorKind(error), { code: 'bad-request', retryable: false })
      assert.match(error.message, /create container web: a volume's subpath needs Docker 26/)
    },
  ))
