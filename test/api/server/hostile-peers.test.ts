// @test tier=fast long

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { connect, type Socket } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls'
import { clientTls, serverTls } from '../../../src/cluster/rpc/tls.ts'
import { createTestClient, credentials } from '../../cluster/rpc/peer-fixtures.ts'
import { eventually } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { createFakeNode, startServer } from './fake-node.ts'

const untilClosed = (socket: Socket): Promise<void> =>
  new Promise((resolve) => {
    socket.on('error', () => {
      // The test expects the server to close the connection.
    })
    socket.once('close', () => resolve())
    socket.resume()
  })

/** Writes until the socket is closed. Returns a function that gives the number of bytes sent. */
const flood = (socket: Socket): (() => number) => {
  let sent = 0
  const writeMore = (): void => {
    while (!socket.destroyed && socket.write(Buffer.alloc(64 * 1024, 'x'))) sent += 64 * 1024
  }
  socket.on('drain', writeMore)
  writeMore()
  return () => sent
}

describe('the peer channel listener', () => {
  const node = createFakeNode()
  const refused: string[] = []
  let served: Awaited<ReturnType<typeof startServer>>
  let port = 0
  /** A second listener, with the generous timeouts of a real node. */
  let lenientPort = 0
  before(async () => {
    port = await freePort()
    lenientPort = await freePort()
    const tls = serverTls(() => credentials('web-1.0000a1'))
    const onRefused = (code: string) => void refused.push(code)
    const secure = Promise.resolve({ tls: { ...tls, handshakeTimeout: 500 }, onRefused })
    const lenientTls = Promise.resolve({ tls, onRefused })
    const limits = { connections: 200, headersMs: 400, requestMs: 800, stalledMs: 400 }
    const lenientLimits = { ...limits, headersMs: 60_000, requestMs: 60_000 }
    const address = { host: '127.0.0.1', port }
    served = await startServer(node, [
      { address, secure, right: 'peer', limits },
      {
        address: { ...address, port: lenientPort },
        secure: lenientTls,
        right: 'peer',
        limits: lenientLimits,
      },
    ])
  })
  after(() => served[Symbol.asyncDispose]())

  /** Asserts that a well-behaved client is served. Retries, since a busy machine may miss the short deadlines. */
  const assertServing = (): Promise<void> =>
    eventually(async () => {
      using client = createTestClient()
      const peer = { host: '127.0.0.1', port, id: 'web-1.0000a1' }
      const request = { path: '/healthz', timeoutMs: 60_000, maxBytes: 1_000 }
      const { status } = await client.read(peer, {
        ...request,
        signal: new AbortController().signal,
      })
      assert.equal(status, 200)
    })
  const connectAsMember = (
    tlsCredentials = credentials('db-1.00000b'),
    targetPort = port,
  ): TLSSocket => {
    const options: ConnectionOptions = {
      ...clientTls(tlsCredentials),
      host: '127.0.0.1',
      port: targetPort,
    }
    return connectTls(options)
  }

  test('serves a client that has the key, and identifies itself', assertServing)

  test('refuses and counts a wrong key, without logging a warning', async () => {
    const before = refused.length
    const strangers = Array.from({ length: 20 }, () =>
      connectAsMember(credentials('evil.000001', { key: randomBytes(32) }), lenientPort),
    )
    await Promise.all(strangers.map(untilClosed))
    assert.equal(refused.length, before + 20)
    assert.match(refused.at(-1) ?? '', /^ERR_SSL_/)
    await assertServing()
    const warnings = served.log.lines.filter(({ level }) => level === 'warn' || level === 'error')
    assert.deepEqual(warnings, [])
  })

  test('does not count aborted handshakes as refused, whichever side aborts them', async () => {
    const before = refused.length
    const socket = connect({ host: '127.0.0.1', port })
    socket.on('connect', () => socket.resetAndDestroy())
    await untilClosed(socket)
    const half = connectTls({ ...clientTls(credentials('db-1.00000b')), host: '127.0.0.1', port })
    half.once('connect', () => half.end())
    await untilClosed(half)
    const many = Array.from({ length: 80 }, () => connect({ host: '127.0.0.1', port }))
    const closed = many.slice(0, 16).map(untilClosed)
    for (const pending of many.slice(16)) pending.on('error', () => {})
    await Promise.all(closed)
    for (const pending of many) pending.destroy()
    await assertServing()
    // On a busy machine some handshakes time out first, which does count.
    const others = refused.slice(before).filter((code) => code !== 'ERR_TLS_HANDSHAKE_TIMEOUT')
    assert.deepEqual(others, [])
  })

  test('serves other clients while hundreds stall their handshake, and disconnects those', async () => {
    const hello = Buffer.from('160301020001', 'hex')
    const half = Array.from({ length: 300 }, () => connect({ host: '127.0.0.1', port }))
    const allClosed = half.map(untilClosed)
    for (const socket of half) socket.write(hello)
    for (let attempt = 0; attempt < 5; attempt++) await assertServing()
    await Promise.all(allClosed)
    await assertServing()
  })

  test('disconnects a client that floods it with data instead of a handshake', async () => {
    const socket = connect({ host: '127.0.0.1', port })
    const closed = untilClosed(socket)
    const sent = flood(socket)
    await closed
    assert.ok(sent() < 32 * 1024 * 1024, `${sent()} bytes were taken`)
    await assertServing()
  })

  test('disconnects a member that sends nothing, or never finishes its headers', async () => {
    await Promise.all(Array.from({ length: 20 }, () => untilClosed(connectAsMember())))
    const dripping = connectAsMember()
    const closed = untilClosed(dripping)
    dripping.write('GET /healthz HTTP/1.1\r\nHost: x\r\n')
    const timer = setInterval(() => dripping.write('X-A: b\r\n'), 50)
    await closed
    clearInterval(timer)
    await assertServing()
  })

  test('does not buffer an endless body', async () => {
    for (const path of ['/v1/node', '/v1/events', '/healthz']) {
      const socket = connectAsMember()
      const closed = untilClosed(socket)
      socket.write(
        `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 10000000000\r\n\r\n`,
      )
      const sent = flood(socket)
      await closed
      assert.ok(sent() < 32 * 1024 * 1024, `${path}: ${sent()} bytes were taken`)
    }
    assert.equal(node.emitted.length, 0)
    await assertServing()
  })

  test('disconnects a member that does not read its response', async () => {
    let hasEnded = false
    node.stubs.lines = async function* (_follow, signal) {
      const line = 'x'.repeat(10_000)
      while (!signal.aborted) yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line }
      hasEnded = true
    }
    const socket = connectAsMember(undefined, lenientPort)
    socket.on('error', () => {})
    socket.pause()
    socket.write('GET /v1/logs?follow=1 HTTP/1.1\r\nHost: x\r\n\r\n')
    await eventually(() => assert.equal(hasEnded, true))
    socket.destroy()
    await assertServing()
  })

  test('closes pending handshakes when it shuts down', async () => {
    const otherPort = await freePort()
    const secure = Promise.resolve({
      tls: serverTls(() => credentials('web-1.0000a1')),
      onRefused: () => {},
    })
    const address = { host: '127.0.0.1', port: otherPort }
    const shortLived = await startServer(createFakeNode(), [{ address, secure, right: 'peer' }])
    const half = connect({ host: '127.0.0.1', port: otherPort })
    const closed = untilClosed(half)
    await new Promise<void>((resolve) => half.once('connect', () => resolve()))
    await shortLived[Symbol.asyncDispose]()
    await closed
  })
})

test('a TLS listener that never gets its secret does not listen', async () => {
  const otherPort = await freePort()
  const address = { host: '127.0.0.1', port: otherPort }
  await using _served = await startServer(createFakeNode(), [
    { address, secure: Promise.resolve(undefined), right: 'peer' },
  ])
  const socket = connect({ host: '127.0.0.1', port: otherPort })
  const [error] = (await new Promise<Error[]>((resolve) => {
    socket.once('error', (failure) => resolve([failure]))
  })) as [NodeJS.ErrnoException]
  assert.equal(error.code, 'ECONNREFUSED')
})
