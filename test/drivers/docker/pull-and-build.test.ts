import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { DockerError, isDockerError } from '../../../src/drivers/docker/client.ts'
import { eventually } from '../../support/eventually.ts'
import { chunk, chunked, http, malformed, withFakeEngine } from './fake-engine.ts'

describe('a pull', () => {
  const progressResponse = (lines: string[]) => chunked(...lines.map((line) => `${line}\n`))

  test('requests one tag, never all, and reports its progress', async () => {
    const refs = {
      debian: ['debian', 'latest'],
      'host:5000/a/b': ['host:5000/a/b', 'latest'],
      'host:5000/a:1': ['host:5000/a', '1'],
      'a@sha256:00': ['a', 'sha256:00'],
    }
    for (const [ref, [image, tag]] of Object.entries(refs)) {
      await withFakeEngine(
        (socket) =>
          socket.end(`${progressResponse(['{"status":"a"}', '{"status":"b"}'])}0\r\n\r\n`),
        async ({ docker, seen }) => {
          const statuses: (string | undefined)[] = []
          await docker.pullImage(ref, { onProgress: ({ status }) => statuses.push(status) })
          assert.deepEqual(statuses, ['a', 'b'])
          const query = new URLSearchParams(seen[1]?.split('?')[1])
          assert.deepEqual([query.get('fromImage'), query.get('tag')], [image, tag])
        },
      )
    }
  })

  test('fails on an error message, although the status was 200', async () => {
    const errors: [string, string, boolean][] = [
      ['manifest for a:b not found: manifest unknown', 'not-found', false],
      ['dial tcp: lookup registry: no such host', 'server', true],
    ]
    for (const [message, code, retryable] of errors) {
      await withFakeEngine(
        (socket) =>
          socket.end(progressResponse([JSON.stringify({ errorDetail: { message }, error: 'x' })])),
        async ({ docker }) => {
          await assert.rejects(docker.pullImage('a:b'), {
            code,
            retryable,
            message: `pull image a:b: ${message}`,
          })
        },
      )
    }
  })

  test('may take long, but times out when the engine is silent', async (t) => {
    const nextTurn = () => new Promise((resolve) => setImmediate(resolve))
    let sendProgress = (): unknown => undefined
    await withFakeEngine(
      (socket) => {
        sendProgress = () => socket.write(chunk('{"status":"a"}\n'))
        socket.write(progressResponse([]))
        sendProgress()
      },
      async ({ docker }) => {
        t.mock.timers.enable({ apis: ['setTimeout'] })
        let lines = 0
        const onProgress = () => {
          lines += 1
        }
        const pulled = docker.pullImage('a', { idleTimeoutMs: 200, onProgress })
        const timedOut = assert.rejects(pulled, { code: 'timeout' })
        for (let sent = 1; sent <= 5; sent++) {
          while (lines < sent) await Promise.race([nextTurn(), timedOut])
          await nextTurn()
          if (sent === 5) break
          t.mock.timers.tick(150)
          sendProgress()
        }
        t.mock.timers.tick(200)
        await timedOut
        assert.equal(lines, 5)
      },
    )
  })

  test('rejects with the reason of an abort', () =>
    withFakeEngine(
      (socket) => socket.write(progressResponse(['{"status":"a"}'])),
      async ({ docker }) => {
        const stop = new AbortController()
        const reason = new Error('enough')
        const pull = docker.pullImage('a', {
          signal: stop.signal,
          onProgress: () => stop.abort(reason),
        })
        assert.equal(await pull.catch((error) => error), reason)
      },
    ))

  test('whose connection drops fails as closed', () =>
    withFakeEngine(
      (socket) => socket.end(progressResponse(['{"status":"a"}'])),
      async ({ docker }) => assert.rejects(docker.pullImage('a'), { code: 'closed' }),
    ))
})

describe('a build', () => {
  test('that is refused during the upload of its context fails and stops the upload', () =>
    withFakeEngine(
      (socket) => socket.end(http(400, '{"message":"dockerfile parse error"}')),
      async ({ docker }) => {
        const endless = Readable.from(
          (async function* () {
            for (;;) yield Buffer.alloc(1000)
          })(),
        )
        const error = await docker.buildImage(endless, { tag: 'a' }).catch((reason) => reason)
        assert.ok(error instanceof DockerError)
        assert.match(error.message, /^build image a: /)
        assert.ok(['bad-request', 'closed'].includes(error.code), error.code)
        await eventually(() => assert.equal(Boolean(endless.destroyed), true))
      },
    ))

  test('whose context cannot be read fails with that cause', () =>
    withFakeEngine(
      () => {},
      async ({ docker }) => {
        const broken = new Readable({
          read() {
            this.destroy(new Error('unreadable file'))
          },
        })
        const error = await docker.buildImage(broken, { tag: 'a' }).catch((reason) => reason)
        assert.equal(error.cause?.message, 'unreadable file')
        assert.ok(isDockerError(error))
      },
    ))

  test('that ends without an image is malformed', () =>
    withFakeEngine(
      (socket) => socket.end(`${chunked('{"stream":"Step 1/1 : FROM a"}\n')}0\r\n\r\n`),
      async ({ docker }) => {
        await assert.rejects(docker.buildImage(Readable.from([]), { tag: 'a' }), malformed)
      },
    ))
})
