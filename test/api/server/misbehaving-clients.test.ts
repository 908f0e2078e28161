// @test tier=fast long

import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { createFakeNode, startServer } from './fake-node.ts'
import { openRequest, sendRequest } from './http-request.ts'

/** Longer than a busy machine may keep a reader from reading. */
const STALLED_MS = 5_000

/** Opens a raw connection that collects everything the server sends. */
const connectRaw = (
  path: string,
): { socket: Socket; text: () => string; closed: Promise<void> } => {
  const socket = connect({ path })
  let text = ''
  socket.setEncoding('utf8')
  socket.on('data', (chunk: string) => {
    text += chunk
  })
  socket.on('error', () => {
    // The test expects the server to close the connection.
  })
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()))
  return { socket, text: () => text, closed }
}

describe('misbehaving clients', () => {
  const node = createFakeNode()
  let served: Awaited<ReturnType<typeof startServer>>
  before(async () => {
    const limits = { connections: 40, headersMs: 1_000, requestMs: 2_000, stalledMs: STALLED_MS }
    served = await startServer(node, [], { limits })
  })
  after(() => served[Symbol.asyncDispose]())

  /** Asserts that a well-behaved client is served. Retries, since a busy machine may miss the short deadlines. */
  const assertServing = (): Promise<void> =>
    eventually(async () => assert.equal((await sendRequest(served, '/healthz')).status, 200))
  /** How many responses of a route have ended, complete or not. */
  const countResponses = async (route: string): Promise<number> => {
    const { text } = await sendRequest(served, '/metrics')
    const labels = `serfnode_http_requests_total{route="${route}",status="200"} `
    return Number(text.split(labels)[1]?.split('\n')[0] ?? 0)
  }

  test('slowly sent headers get 408, and other clients are served meanwhile', async () => {
    const slow = Array.from({ length: 20 }, () => connectRaw(served.socketPath))
    for (const { socket } of slow) socket.write('GET /healthz HTTP/1.1\r\nHost: x\r\n')
    const dripping = setInterval(() => {
      for (const { socket } of slow) if (!socket.destroyed) socket.write('X-A: b\r\n')
    }, 50)
    await assertServing()
    await Promise.all(slow.map(({ closed }) => closed))
    clearInterval(dripping)
    for (const { text } of slow) assert.match(text(), /^HTTP\/1\.1 408 .*"code":"time"/s)
    await assertServing()
  })

  test('a connection that sends nothing is closed', async () => {
    await connectRaw(served.socketPath).closed
  })

  test('a slowly sent body gets 408', async () => {
    const { socket, text, closed } = connectRaw(served.socketPath)
    socket.write(
      'POST /v1/events HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 999\r\n\r\n',
    )
    const dripping = setInterval(() => socket.destroyed || socket.write(' '), 50)
    await closed
    clearInterval(dripping)
    assert.match(text(), /^HTTP\/1\.1 408 /)
    await assertServing()
  })

  for (const [description, bytes, expected] of [
    ['data that is not HTTP', 'hello\r\n\r\n', /^HTTP\/1\.1 400 .*"code":"request"/s],
    ['TLS', Buffer.from('160301020001000100', 'hex'), /^HTTP\/1\.1 400 /],
    ['no Host', 'GET /healthz HTTP/1.1\r\n\r\n', /^HTTP\/1\.1 400 /],
    [
      'oversized headers',
      `GET /healthz HTTP/1.1\r\nHost: x\r\nX-A: ${'a'.repeat(9_000)}\r\n\r\n`,
      /^HTTP\/1\.1 431 .*"code":"header-size"/s,
    ],
    [
      'two lengths',
      'POST /v1/events HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n',
      /^HTTP\/1\.1 400 /,
    ],
    [
      'a length and chunks',
      'POST /v1/events HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n',
      /^HTTP\/1\.1 400 /,
    ],
    [
      'an oversized chunked body',
      `POST /v1/queries HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n13880\r\n${' '.repeat(80_000)}\r\n`,
      /^HTTP\/1\.1 413 .*"code":"body-size"/s,
    ],
  ] as const) {
    test(`${description} gets one response and is disconnected`, async () => {
      const { socket, text, closed } = connectRaw(served.socketPath)
      socket.write(bytes)
      await closed
      assert.match(text(), expected)
      assert.equal(text().split('HTTP/1.1').length, 2)
      await assertServing()
    })
  }

  test('a CONNECT to an unknown host is closed without a response', async () => {
    const { socket, text, closed } = connectRaw(served.socketPath)
    socket.write('CONNECT example.org:80 HTTP/1.1\r\nHost: x\r\n\r\n')
    await closed
    assert.equal(text(), '')
  })

  test('connections over the limit are closed, and capacity returns afterwards', async () => {
    const many = Array.from({ length: 60 }, () => connectRaw(served.socketPath))
    await eventually(() => {
      const closed = many.filter(({ socket }) => socket.destroyed).length
      assert.ok(closed >= 20, `${closed} are closed`)
    })
    for (const { socket } of many) socket.destroy()
    await assertServing()
  })

  test('a stream client that stops reading is disconnected, and other clients miss nothing', async () => {
    const stalled = await openRequest(served, '/v1/stream')
    stalled.pause()
    const healthy = await openRequest(served, '/v1/stream')
    const marker = 'event: event'
    let seen = 0
    let rest = ''
    healthy.setEncoding('utf8')
    healthy.on('data', (text: string) => {
      const parts = (rest + text).split(marker)
      seen += parts.length - 1
      // The marker may be split across chunks.
      rest = parts.at(-1)?.slice(1 - marker.length) ?? ''
    })
    const payload = 'x'.repeat(400)
    const count = 4_000
    for (let sent = 0; sent < count; sent++) {
      node.addEvent({ payload })
      if (sent % 50 === 0) await pause(1)
    }
    await eventually(() => assert.equal(seen, count))
    await eventually(async () => assert.equal(await countResponses('/v1/stream'), 1))
    // The client sees the close only after it has read what the kernel buffered.
    const ended = new Promise((resolve) => stalled.once('close', resolve))
    stalled.on('error', () => {})
    stalled.resume()
    await ended
    assert.equal(stalled.complete, false)
    healthy.destroy()
  })

  test('a large response is aborted if the client stalls, and completed if it only reads slowly', async () => {
    for (let count = 0; count < 1_000; count++) node.addEvent({ payload: 'x'.repeat(1_000) })
    const before = await countResponses('/v1/events')
    const [stalled, slow] = [
      await openRequest(served, '/v1/events'),
      await openRequest(served, '/v1/events'),
    ]
    const read = (async () => {
      let size = 0
      // In total this takes longer than the stall timeout.
      for await (const chunk of slow) {
        size += chunk.length
        await pause(STALLED_MS / 4)
      }
      return size
    })()
    await eventually(async () => assert.equal((await countResponses('/v1/events')) > before, true))
    stalled.on('error', () => {})
    const ended = new Promise((resolve) => stalled.once('close', resolve))
    stalled.resume()
    await ended
    assert.equal(stalled.complete, false)
    assert.equal(await read, Number(slow.headers['content-length']))
    await assertServing()
  })

  test('pipelined requests are disconnected and release their slots', async () => {
    const watched = JSON.parse((await sendRequest(served, '/v1/members')).text)
    const request = (path: string) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`
    const logs = request('/v1/children/web/logs?follow').repeat(32)
    const watch = request(`/v1/members?watch=${watched.index}&wait=5m`)
    for (const bytes of [watch.repeat(1_000), request('/v1/stream') + logs, watch + logs]) {
      const { socket, closed } = connectRaw(served.socketPath)
      socket.write(bytes)
      await closed
    }
    assert.equal((await sendRequest(served, '/v1/children/web/logs')).status, 200)
  })

  test('a client that disconnects during its body does not cause an error in the log', async () => {
    const { socket, closed } = connectRaw(served.socketPath)
    socket.write(
      'POST /v1/events HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 999\r\n\r\n{',
    )
    await pause(50)
    socket.destroy()
    await closed
    const counted = 'serfnode_http_requests_total{route="/v1/events",status="408"}'
    await eventually(async () =>
      assert.equal((await sendRequest(served, '/metrics')).text.includes(counted), true),
    )
    assert.deepEqual(
      served.log.lines.filter(({ level }) => level === 'error'),
      [],
    )
  })
})
