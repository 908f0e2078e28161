import assert from 'node:assert/strict'
import { createSocket, Socket as UdpSocket } from 'node:dgram'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import { decode } from 'dns-packet'
import { queryAddresses } from '../../../src/network/dns/client.ts'
import { runResponder } from '../../../src/network/dns/responder.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'
import { eventually, PATIENCE_MS } from '../../support/eventually.ts'
import { freePort } from '../../support/free-port.ts'
import { question, testZone } from './zone.ts'

const zone = testZone(
  Array.from({ length: 300 }, (_, i) => service(i + 1, { service: `10.0.${i >> 8}.${i & 255}` })),
)

const patiently = () => ({ signal: AbortSignal.timeout(PATIENCE_MS) })

/** By default, a test gives up before its connection is closed for being idle. */
const start = async (t: TestContext, idleMs = 10 * PATIENCE_MS) => {
  const stop = new AbortController()
  const host = '127.0.0.1'
  const port = await freePort()
  const options = { host, port, zone: () => ({ zone, serial: 1 }), idleMs, signal: stop.signal }
  const done = runResponder(options)
  t.after(() => {
    stop.abort()
    return done
  })
  const query = (name: string, type: 'A' | 'AAAA' = 'A', timeoutMs = 60_000) =>
    queryAddresses({ host, port, name, type, timeoutMs })
  await eventually(() => query('web-1.node.serf', 'A', 2_000))
  return { stop, done, host, port, query, options }
}

const open = async (t: TestContext, port: number): Promise<Socket> => {
  const socket = connect(port, '127.0.0.1')
  t.after(() => socket.destroy())
  await once(socket, 'connect')
  return socket
}

/** Otherwise the limit on a connection's age would close it in place of the guard under test. */
const openWithStoppedClock = (t: TestContext, { port }: { port: number }): Promise<Socket> => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  return open(t, port)
}

const untilClosed = (socket: Socket) => once(socket.resume(), 'close', patiently())

/** A query that only its size could make invalid. */
const paddedQuery = (bytes: number, id = 7): Buffer =>
  Buffer.concat([question('web-1.node.serf', 'A', { id })], bytes)

const framed = (packet: Buffer): Buffer => {
  const size = Buffer.alloc(2)
  size.writeUInt16BE(packet.length)
  return Buffer.concat([size, packet])
}

const nextAnswer = async (socket: Socket) => {
  let bytes = Buffer.alloc(0)
  while (bytes.length < 2 || bytes.length < 2 + bytes.readUInt16BE(0)) {
    const [data] = (await once(socket, 'data', patiently())) as [Buffer]
    bytes = Buffer.concat([bytes, data])
  }
  return decode(bytes.subarray(2))
}

describe('the responder', () => {
  test('answers over UDP', async (t) => {
    const { query } = await start(t)
    assert.deepEqual(await query('web-5.node.serf'), ['10.0.0.4'])
    assert.deepEqual(await query('web-5.node.serf', 'AAAA'), [])
    await assert.rejects(query('nobody.serf'), /NXDOMAIN/)
  })

  test('answers over TCP, for fragmented and for pipelined queries', async (t) => {
    const { port, query } = await start(t)
    const socket = await open(t, port)
    const packet = framed(question('web.serf', 'A'))
    socket.write(packet.subarray(0, 1))
    socket.write(packet.subarray(1, 9))
    // Without this round trip, the responder would read all parts at once.
    await query('web-1.node.serf')
    socket.write(packet.subarray(9))
    assert.equal((await nextAnswer(socket)).answers?.length, 300)
    socket.write(Buffer.concat([packet, packet]))
    assert.equal((await nextAnswer(socket)).answers?.length, 300)
  })

  for (const [what, bytes] of [
    ['less than a header', framed(Buffer.alloc(11))],
    ['an empty message', framed(Buffer.alloc(0))],
    ['a response', framed(question('web.serf', 'A', { type: 'response' }))],
    ['the length of an oversized query', framed(paddedQuery(1_025)).subarray(0, 2)],
  ] as const) {
    test(`closes a connection that sends ${what}`, async (t) => {
      const socket = await openWithStoppedClock(t, await start(t))
      socket.write(framed(paddedQuery(1_024)))
      assert.equal((await nextAnswer(socket)).answers?.length, 1)
      const answeredBytes = socket.bytesRead
      socket.write(bytes)
      await untilClosed(socket)
      assert.equal(socket.bytesRead, answeredBytes)
    })
  }

  test('closes a connection that does not read its answers', async (t) => {
    const responder = await start(t)
    // The kernel would buffer megabytes of them first.
    const cork = (message: unknown) => (message as { socket: Socket }).socket.cork()
    subscribe('net.server.socket', cork)
    t.after(() => unsubscribe('net.server.socket', cork))
    const socket = await openWithStoppedClock(t, responder)
    socket.write(Buffer.concat(Array(50).fill(framed(question('web.serf', 'A')))))
    await untilClosed(socket)
  })

  test('closes a busy connection after a minute', async (t) => {
    const socket = await openWithStoppedClock(t, await start(t))
    for (const ms of [59_999, 1]) {
      socket.write(framed(question('web-1.node.serf', 'A')))
      await nextAnswer(socket)
      t.mock.timers.tick(ms)
    }
    await untilClosed(socket)
  })

  test('closes an idle connection', async (t) => {
    await untilClosed(await openWithStoppedClock(t, await start(t, 50)))
  })

  test('accepts at most twenty connections, and still answers over UDP', async (t) => {
    const { port, query } = await start(t)
    const sockets: Socket[] = []
    for (let count = 0; count < 25; count++) sockets.push(await open(t, port))
    await eventually(() => assert.equal(sockets.filter((socket) => socket.closed).length, 5))
    assert.deepEqual(await query('web-1.node.serf'), ['10.0.0.0'])
  })

  for (const [what, bytes] of [
    ['is empty', Buffer.alloc(0)],
    ['is shorter than a header', Buffer.alloc(11)],
    ['is a response', question('web.serf', 'A', { type: 'response' })],
    ['is oversized', paddedQuery(1_025)],
  ] as const) {
    test(`does not answer a datagram that ${what}`, async (t) => {
      const { host, port } = await start(t)
      const socket = createSocket('udp4')
      t.after(() => socket.close())
      // Answers keep their order, so one to the first datagram would arrive first.
      socket.send(bytes, port, host)
      socket.send(paddedQuery(1_024, 99), port, host)
      const [first] = await once(socket, 'message', patiently())
      assert.equal(decode(first).id, 99)
    })
  }

  test('survives a query from port 0, to which nothing can be sent', async (t) => {
    const bind = t.mock.method(UdpSocket.prototype, 'bind')
    const { host, port, query } = await start(t)
    // Only a raw socket could send it.
    const listening = bind.mock.calls.findLast((call) => call.arguments[0] === port)
      ?.this as UdpSocket
    listening.emit('message', question('web.serf', 'A'), { address: host, port: 0 })
    assert.deepEqual(await query('web-1.node.serf'), ['10.0.0.0'])
  })

  test('throws when the port is in use, and closes its connections on abort', async (t) => {
    const { stop, done, options, port } = await start(t)
    await assert.rejects(runResponder(options), { code: 'EADDRINUSE' })
    const socket = await openWithStoppedClock(t, { port })
    // An answer proves that the connection was accepted.
    socket.write(framed(question('web-1.node.serf', 'A')))
    await nextAnswer(socket)
    const closed = untilClosed(socket)
    stop.abort()
    await done
    await closed
  })
})
