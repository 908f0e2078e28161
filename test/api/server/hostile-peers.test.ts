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

const ended = (socket: Socket): Promise<void> =>
  new Promise((resolve) => {
    socket.on('error', () => {
      // Being cut is what is waited for.
    })
    socket.once('close', () => resolve())
    socket.resume()
  })

/** Writes as much as is taken, until the socket is cut; gives how many bytes that were. */
const flood = (socket: Socket): (() => number) => {
  let sent = 0
  const more = (): void => {
    while (!socket.destroyed && socket.write(Buffer.alloc(64 * 1024, 'x'))) sent += 64 * 1024
  }
  socket.on('drain', more)
  more()
  return () => sent
}

describe('the place of the peer channel', () => {
  const node = createFakeNode()
  const refused: string[] = []
  let served: Awaited<ReturnType<typeof startServer>>
  let port = 0
  /** Where a handshake and a request have as long as in a real node. */
  let patientPort = 0
  before(async () => {
    port = await freePort()
    patientPort = await freePort()
    const tls = serverTls(credentials('web-1.0000a1'))
    const onRefused = (code: string) => void refused.push(code)
    const secure = Promise.resolve({ tls: { ...tls, handshakeTimeout: 500 }, onRefused })
    const patient = Promise.resolve({ tls, onRefused })
    const limits = { connections: 200, headersMs: 400, requestMs: 800, stalledMs: 400 }
    const patience = { ...limits, headersMs: 60_000, requestMs: 60_000 }
    const place = { host: '127.0.0.1', port }
    served = await startServer(node, [
      { place, secure, right: 'peer', limits },
      { place: { ...place, port: patientPort }, secure: patient, right: 'peer', limits: patience },
    ])
  })
  after(() => served[Symbol.asyncDispose]())

  /** Others are served. On a busy machine they may be too slow once, too. */
  const fine = (): Promise<void> =>
    eventually(async () => {
      using own = createTestClient()
      const place = { host: '127.0.0.1', port, id: 'web-1.0000a1' }
      const call = { path: '/healthz', answerMs: 60_000, maxBytes: 1_000 }
      const { status } = await own.read(place, { ...call, signal: new AbortController().signal })
      assert.equal(status, 200)
    })
  const proven = (given = credentials('db-1.00000b'), to = port): TLSSocket => {
    const options: ConnectionOptions = { ...clientTls(given), host: '127.0.0.1', port: to }
    return connectTls(options)
  }

  test('answers who has the key, and tells who it is', fine)

  test('refuses another key and counts it, with no word in the log', async () => {
    const before = refused.length
    const strangers = Array.from({ length: 20 }, () =>
      proven(credentials('evil.000001', { key: randomBytes(32) }), patientPort),
    )
    await Promise.all(strangers.map(ended))
    assert.equal(refused.length, before + 20)
    assert.match(refused.at(-1) ?? '', /^ERR_SSL_/)
    await fine()
    const said = served.log.lines.filter(({ level }) => level === 'warn' || level === 'error')
    assert.deepEqual(said, [])
  })

  test('takes nobody for a stranger who breaks off, and none that it cuts itself', async () => {
    const before = refused.length
    const socket = connect({ host: '127.0.0.1', port })
    socket.on('connect', () => socket.resetAndDestroy())
    await ended(socket)
    const half = connectTls({ ...clientTls(credentials('db-1.00000b')), host: '127.0.0.1', port })
    half.once('connect', () => half.end())
    await ended(half)
    const many = Array.from({ length: 80 }, () => connect({ host: '127.0.0.1', port }))
    const cut = many.slice(0, 16).map(ended)
    for (const one of many.slice(16)) one.on('error', () => {})
    await Promise.all(cut)
    for (const one of many) one.destroy()
    await fine()
    // On a busy machine some are there until their time is over, which is another thing.
    const others = refused.slice(before).filter((code) => code !== 'ERR_TLS_HANDSHAKE_TIMEOUT')
    assert.deepEqual(others, [])
  })

  test('serves others while hundreds hold half a handshake, and cuts those', async () => {
    const hello = Buffer.from('160301020001', 'hex')
    const half = Array.from({ length: 300 }, () => connect({ host: '127.0.0.1', port }))
    const all = half.map(ended)
    for (const socket of half) socket.write(hello)
    for (let at = 0; at < 5; at++) await fine()
    await Promise.all(all)
    await fine()
  })

  test('cuts what is no handshake at all, however much comes', async () => {
    const socket = connect({ host: '127.0.0.1', port })
    const cut = ended(socket)
    const sent = flood(socket)
    await cut
    assert.ok(sent() < 32 * 1024 * 1024, `${sent()} bytes were taken`)
    await fine()
  })

  test('cuts a member that says nothing, or never ends its headers', async () => {
    await Promise.all(Array.from({ length: 20 }, () => ended(proven())))
    const dripping = proven()
    const cut = ended(dripping)
    dripping.write('GET /healthz HTTP/1.1\r\nHost: x\r\n')
    const timer = setInterval(() => dripping.write('X-A: b\r\n'), 50)
    await cut
    clearInterval(timer)
    await fine()
  })

  test('takes nothing of a body that has no end', async () => {
    for (const path of ['/v1/node', '/v1/events', '/healthz']) {
      const socket = proven()
      const cut = ended(socket)
      socket.write(
        `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 10000000000\r\n\r\n`,
      )
      const sent = flood(socket)
      await cut
      assert.ok(sent() < 32 * 1024 * 1024, `${path}: ${sent()} bytes were taken`)
    }
    assert.equal(node.raised.length, 0)
    await fine()
  })

  test('cuts a member that reads nothing of what it asked for', async () => {
    let isOver = false
    node.behave.lines = async function* (_follow, signal) {
      const line = 'x'.repeat(10_000)
      while (!signal.aborted) yield { time: '2026-01-01T00:00:00.1Z', stream: 'stdout', line }
      isOver = true
    }
    const socket = proven(undefined, patientPort)
    socket.on('error', () => {})
    socket.pause()
    socket.write('GET /v1/logs?follow=1 HTTP/1.1\r\nHost: x\r\n\r\n')
    await eventually(() => assert.equal(isOver, true))
    socket.destroy()
    await fine()
  })

  test('leaves nobody waiting when it is closed in the middle of handshakes', async () => {
    const other = await freePort()
    const secure = Promise.resolve({
      tls: serverTls(credentials('web-1.0000a1')),
      onRefused: () => {},
    })
    const place = { host: '127.0.0.1', port: other }
    const brief = await startServer(createFakeNode(), [{ place, secure, right: 'peer' }])
    const half = connect({ host: '127.0.0.1', port: other })
    const cut = ended(half)
    await new Promise<void>((resolve) => half.once('connect', () => resolve()))
    await brief[Symbol.asyncDispose]()
    await cut
  })
})

test('a place whose secret never comes is not listened at', async () => {
  const other = await freePort()
  const place = { host: '127.0.0.1', port: other }
  await using _served = await startServer(createFakeNode(), [
    { place, secure: Promise.resolve(undefined), right: 'peer' },
  ])
  const socket = connect({ host: '127.0.0.1', port: other })
  const [error] = (await new Promise<Error[]>((resolve) => {
    socket.once('error', (failure) => resolve([failure]))
  })) as [NodeJS.ErrnoException]
  assert.equal(error.code, 'ECONNREFUSED')
})
