import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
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

const start = async (t: TestContext, idleMs = PATIENCE_MS) => {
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

const framed = (packet: Buffer): Buffer => {
  const size = Buffer.alloc(2)
  size.writeUInt16BE(packet.length)
  return Buffer.concat([size, packet])
}

const nextAnswer = async (socket: Socket) => {
  let bytes = Buffer.alloc(0)
  while (bytes.length < 2 || bytes.length < 2 + bytes.readUInt16BE(0)) {
    const [data] = (await once(socket, 'data')) as [Buffer]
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
    const { port } = await start(t)
    const socket = await open(t, port)
    const packet = framed(question('web.serf', 'A'))
    socket.write(packet.subarray(0, 1))
    socket.write(packet.subarray(1, 9))
    socket.write(packet.subarray(9))
    assert.equal((await nextAnswer(socket)).answers?.length, 300)
    socket.write(Buffer.concat([packet, packet]))
    assert.equal((await nextAnswer(socket)).answers?.length, 300)
  })

  test('closes a connection that sends an invalid or oversized query', async (t) => {
    const { port } = await start(t)
    for (const bytes of [
      framed(Buffer.alloc(11)),
      Buffer.from([0xff, 0xff]),
      Buffer.from([0, 0]),
    ]) {
      const socket = await open(t, port)
      socket.write(bytes)
      await once(socket, 'close')
    }
  })

  test('closes an idle connection', async (t) => {
    const { port } = await start(t, 50)
    const signal = AbortSignal.timeout(PATIENCE_MS)
    // Otherwise the limit on a connection's age could close it, too.
    t.mock.timers.enable({ apis: ['setTimeout'] })
    await once(await open(t, port), 'close', { signal })
  })

  test('accepts at most twenty connections, and still answers over UDP', async (t) => {
    const { port, query } = await start(t)
    const sockets: Socket[] = []
    for (let count = 0; count < 25; count++) sockets.push(await open(t, port))
    await eventually(() => assert.equal(sockets.filter((socket) => socket.closed).length, 5))
    assert.deepEqual(await query('web-1.node.serf'), ['10.0.0.0'])
  })

  test('ignores datagrams that are not queries', async (t) => {
    const { port, query } = await start(t)
    const socket = createSocket('udp4')
    t.after(() => socket.close())
    for (const bytes of [Buffer.alloc(0), Buffer.alloc(11), Buffer.alloc(40, 0xff)]) {
      socket.send(bytes, port, '127.0.0.1')
    }
    socket.send(Buffer.alloc(5_000), port, '127.0.0.1')
    assert.deepEqual(await query('web-1.node.serf'), ['10.0.0.0'])
  })

  test('throws when the port is in use, and closes its connections on abort', async (t) => {
    const { stop, done, options, port } = await start(t)
    await assert.rejects(runResponder(options), { code: 'EADDRINUSE' })
    const socket = await open(t, port)
    // An answer proves that the connection was accepted.
    socket.write(framed(question('web-1.node.serf', 'A')))
    await nextAnswer(socket)
    const closed = once(socket, 'close')
    stop.abort()
    await done
    await closed
  })
})
