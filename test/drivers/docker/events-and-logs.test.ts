import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { chunked, collect, http, withFakeEngine } from './fake-engine.ts'

describe('events', () => {
  const event = (Action: string) =>
    `${JSON.stringify({ Type: 'container', Action, Actor: { ID: 'a', Attributes: null }, time: 1, timeNano: 1 })}\n`

  test('arrive as they happen, and an abort ends them without an error', () =>
    withFakeEngine(
      (socket) => socket.write(chunked(event('start').slice(0, 20), event('start').slice(20))),
      async ({ docker, seen }) => {
        const stop = new AbortController()
        const filters = { label: ['a=b'], type: [] }
        const events = docker.events({ filters, since: 1.5, signal: stop.signal })
        await events.opened
        const query = new URLSearchParams(seen[1]?.split('?')[1])
        assert.deepEqual(Object.fromEntries(query), {
          filters: '{"label":["a=b"]}',
          since: '1.500000000',
        })
        for await (const { Action, Actor } of events) {
          assert.deepEqual([Action, Actor], ['start', { ID: 'a', Attributes: {} }])
          stop.abort()
        }
      },
    ))

  test('end with an error when the engine ends the stream, even cleanly', async () => {
    const endings: [string, string][] = [
      [`${chunked(event('die'))}0\r\n\r\n`, 'closed'],
      [chunked(event('die')), 'closed'],
      [`${chunked(event('die'), '{"Type":')}0\r\n\r\n`, 'malformed'],
      [`${chunked(event('die'), '{"Type":"container"}\n')}0\r\n\r\n`, 'malformed'],
    ]
    for (const [bytes, code] of endings) {
      await withFakeEngine(
        (socket) => socket.end(bytes),
        async ({ docker }) => {
          const received: string[] = []
          const follow = async () => {
            for await (const { Action } of docker.events({
              signal: new AbortController().signal,
            })) {
              received.push(Action)
            }
          }
          await assert.rejects(follow(), { name: 'DockerError', code })
          assert.deepEqual(received, ['die'])
        },
      )
    }
  })

  test('reject both `opened` and the loop if the subscription fails', () =>
    withFakeEngine(
      (socket) => socket.end(http(500, '{"message":"no"}')),
      async ({ docker }) => {
        const events = docker.events({ signal: new AbortController().signal })
        await assert.rejects(events.opened, { code: 'server' })
        await assert.rejects(collect(events), { code: 'server' })
      },
    ))

  test('leaving the loop closes the connection', () => {
    let closed = () => {}
    const connectionClosed = new Promise<void>((resolve) => {
      closed = resolve
    })
    return withFakeEngine(
      (socket) => {
        socket.on('close', closed)
        socket.write(chunked(event('start')))
      },
      async ({ docker }) => {
        for await (const _ of docker.events({ signal: new AbortController().signal })) break
        await connectionClosed
      },
    )
  })
})

describe('logs', () => {
  const inspect = (tty: boolean) => http(200, JSON.stringify({ Config: { Tty: tty } }))
  const stream = 'HTTP/1.1 200 OK\r\n\r\n'

  test('of a container with a TTY are raw', () =>
    withFakeEngine(
      (socket, request) => socket.end(request.includes('/logs') ? `${stream}raw` : inspect(true)),
      async ({ docker }) => {
        assert.deepEqual(await collect(docker.logs('web')), [
          { stream: 'stdout', data: Buffer.from('raw') },
        ])
      },
    ))

  for (const [kind, header] of [
    ['raw', ''],
    ['multiplexed', '\x01\0\0\0\0\0\0\x04'],
  ])
    test(`with timestamps take one request, and show by themselves that they are ${kind}`, () =>
      withFakeEngine(
        (socket, request) =>
          socket.end(request.includes('/logs') ? `${stream}${header}2027` : http(500, '{}')),
        async ({ docker }) => {
          assert.deepEqual(await collect(docker.logs('web', { timestamps: true })), [
            { stream: 'stdout', data: Buffer.from('2027') },
          ])
        },
      ))

  test('that are not followed time out when the engine is silent', () =>
    withFakeEngine(
      (socket, request) =>
        request.includes('/logs') ? socket.write(stream) : socket.end(inspect(false)),
      async ({ docker }) => {
        await assert.rejects(collect(docker.logs('web')), { code: 'timeout', retryable: true })
      },
      { timeoutMs: 100 },
    ))

  test('that are followed may be silent indefinitely, until the abort', async (t) => {
    const nextTurn = () => new Promise((resolve) => setImmediate(resolve))
    let write = (_: string): unknown => undefined
    await withFakeEngine(
      (socket, request) => {
        if (!request.includes('/logs')) return socket.end(inspect(true))
        write = (text) => socket.write(text)
        return write(`${stream}one`)
      },
      async ({ docker }) => {
        t.mock.timers.enable({ apis: ['setTimeout'] })
        const stop = new AbortController()
        const received: string[] = []
        const reading = (async () => {
          const logs = docker.logs('web', { follow: true, signal: stop.signal })
          for await (const { data } of logs) received.push(`${data}`)
        })()
        while (received.length < 1) await nextTurn()
        await nextTurn()
        const aDay = 24 * 3_600_000
        t.mock.timers.tick(aDay)
        write('two')
        while (received.length < 2) await Promise.race([nextTurn(), reading])
        stop.abort()
        await reading
        assert.deepEqual(received, ['one', 'two'])
      },
    )
  })
})
