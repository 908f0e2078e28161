import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, type TestContext, test } from 'node:test'
import { splitHostPort } from '../../../src/lib/net.ts'
import { MAX_QUEUED_BYTES, openFallback } from '../../../src/network/tunnel/tcp-fallback.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { LOOPBACK, openUdp } from './fixtures.ts'

const open = async (t: TestContext) => {
  const router = await openUdp(t)
  const { stream, endpoint } = await openFallback({ nodeAddress: LOOPBACK, router })
  t.after(() => stream.destroy())
  const send = (datagram: Buffer) =>
    router.socket.send(datagram, splitHostPort(endpoint).port, LOOPBACK)
  return { stream, send, received: router.received }
}

describe('the TCP fallback', () => {
  test('restores the datagrams from bytes that are cut anywhere', async (t) => {
    const [a, b] = [await open(t), await open(t)]
    a.stream.on('data', (chunk: Buffer) => {
      for (const byte of chunk) b.stream.write(Buffer.of(byte))
    })
    a.stream.write(Buffer.of(0, 0))
    const datagrams = [Buffer.alloc(1472, 1), Buffer.of(2), Buffer.alloc(256, 3)]
    for (const datagram of datagrams) a.send(datagram)
    await untilEqual(() => b.received, datagrams)
  })

  test('drops datagrams while the connection does not take them', async (t) => {
    const { stream, send } = await open(t)
    const datagram = Buffer.alloc(50_000)
    await eventually(
      () => {
        send(datagram)
        assert.ok(stream.readableLength >= MAX_QUEUED_BYTES, 'the queue is not full')
      },
      { every: 1 },
    )
    const queued = stream.readableLength
    send(datagram)
    // Once a later datagram has arrived, so has that one.
    const other = await open(t)
    other.send(Buffer.of(1))
    await once(other.stream, 'readable')
    assert.equal(stream.readableLength, queued)
  })

  test('ends when the other side is silent, and not while it sends heartbeats', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] })
    const { stream } = await open(t)
    for (let beat = 0; beat < 10; beat++) {
      await new Promise((resolve) => stream.write(Buffer.of(0, 0), resolve))
      t.mock.timers.tick(3_000)
    }
    assert.equal(stream.destroyed, false)
    t.mock.timers.tick(15_000)
    assert.equal(stream.destroyed, true)
  })
})
