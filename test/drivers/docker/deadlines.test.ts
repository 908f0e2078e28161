import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { catchDockerError, errorKind, http, withFakeEngine } from './fake-engine.ts'

describe('an engine that hangs', () => {
  const quick = { timeoutMs: 100 }

  test('before its response causes a timeout', () =>
    withFakeEngine(
      () => {},
      async ({ docker }) => {
        const error = await catchDockerError(docker.listContainers())
        assert.deepEqual(errorKind(error), { code: 'timeout', retryable: true })
      },
      quick,
    ))

  test('in the middle of its response causes a timeout, even if bytes keep trickling', () =>
    withFakeEngine(
      (socket) => {
        socket.write('HTTP/1.1 200 OK\r\nContent-Length: 9999\r\n\r\n[')
        const trickle = setInterval(() => socket.write(' '), 20)
        socket.on('close', () => clearInterval(trickle))
      },
      async ({ docker }) => {
        assert.equal((await catchDockerError(docker.listContainers())).code, 'timeout')
      },
      quick,
    ))

  test('in an error response causes a timeout', () =>
    withFakeEngine(
      (socket) => socket.write('HTTP/1.1 500 No\r\nContent-Length: 99\r\n\r\n{'),
      async ({ docker }) => assert.equal((await catchDockerError(docker.info())).code, 'timeout'),
      quick,
    ))

  test('on stop or restart gets the grace period plus ten seconds', () =>
    withFakeEngine(
      () => {},
      async ({ docker }) => {
        for (const method of ['stopContainer', 'restartContainer'] as const) {
          const error = await catchDockerError(docker[method]('web', { timeoutS: -9.9 }))
          assert.ok(Math.abs(Number(error.facts['timeoutMs']) - 100) < 1, error.message)
        }
      },
    ))

  for (const [when, apiVersion] of [
    ['during version negotiation', () => undefined],
    ['during the call', () => '1.41'],
  ] as const) {
    test(`an abort rejects a call with its reason, ${when}`, () =>
      withFakeEngine(
        () => {},
        async ({ docker, seen }) => {
          const reason = new Error('enough')
          const stop = new AbortController()
          const call = docker.exec('web', { cmd: ['true'], signal: stop.signal })
          await eventually(() => assert.equal(seen.length, apiVersion() ? 2 : 1))
          stop.abort(reason)
          assert.equal(await call.catch((error) => error), reason)
        },
        { apiVersion },
      ))
  }
})

describe('the API version', () => {
  test('is the older of ours and the engine’s, and is negotiated once', async () => {
    for (const [engineVersion, used] of [
      ['1.41', 'v1.41'],
      ['1.52', 'v1.48'],
      ['1.9', 'v1.9'],
      ['2.0', 'v1.48'],
    ] as const) {
      await withFakeEngine(
        (socket) => socket.end(http(200, '[]')),
        async ({ docker, seen }) => {
          await Promise.all([docker.listContainers(), docker.listContainers()])
          const call = `GET /${used}/containers/json?all=false`
          assert.deepEqual(seen, ['GET /_ping', call, call])
        },
        { apiVersion: () => engineVersion },
      )
    }
  })

  test('is negotiated again after a lost connection, since the engine may have changed', () => {
    const versions = ['1.43', '1.41']
    const responses = ['', http(200, '[]')]
    return withFakeEngine(
      (socket) => socket.end(responses.shift() ?? ''),
      async ({ docker, seen }) => {
        assert.equal((await catchDockerError(docker.listContainers())).code, 'closed')
        await docker.listContainers()
        assert.equal(seen.at(-1), 'GET /v1.41/containers/json?all=false')
      },
      { apiVersion: () => versions.shift() ?? '' },
    )
  })

  test('is not cached after a failed negotiation', () => {
    const versions = ['none', '1.41']
    return withFakeEngine(
      (socket) => socket.end(http(200, '[]')),
      async ({ docker }) => {
        await catchDockerError(docker.listContainers())
        assert.deepEqual(await docker.listContainers(), [])
      },
      { apiVersion: () => versions.shift() ?? '' },
    )
  })
})
