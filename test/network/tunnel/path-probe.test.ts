import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { describe, type TestContext, test } from 'node:test'
import { answerProbes, probePath } from '../../../src/network/tunnel/path-probe.ts'
import { LOOPBACK, openUdp, untilTestEnds } from './fixtures.ts'

const SIZES = [1500, 1400, 1280]

/** Starts a responder behind a link that passes the packets whose size `passes` accepts. */
const openPath = async (t: TestContext, passes: (size: number) => boolean) => {
  const link = await openUdp(t)
  const free = createSocket('udp4')
  await once(free.bind(0, LOOPBACK), 'listening')
  const { port } = free.address()
  await once(free.close(), 'close')
  await answerProbes({ hostId: 'h2', address: LOOPBACK, port }, untilTestEnds(t))
  let sender = 0
  link.socket.on('message', (datagram, from) => {
    if (from.port === port) return link.socket.send(datagram, sender, LOOPBACK)
    sender = from.port
    if (passes(datagram.length + 28)) link.socket.send(datagram, port, LOOPBACK)
  })
  return { hostId: 'h2', address: LOOPBACK, port: link.port }
}

describe('a path probe', { concurrency: true }, () => {
  test('finds the largest size that arrives', async (t) => {
    assert.equal(await probePath(await openPath(t, () => true), SIZES), 1500)
    assert.equal(await probePath(await openPath(t, (size) => size <= 1400), SIZES), 1400)
    assert.equal(await probePath(await openPath(t, (size) => size < 1400), SIZES), 1280)
  })

  test('repeats what was lost', async (t) => {
    let count = 0
    assert.equal(await probePath(await openPath(t, () => ++count > 4), SIZES), 1500)
  })

  test('gets no answer from another host at that address', async (t) => {
    const path = await openPath(t, () => true)
    assert.equal(await probePath({ ...path, hostId: 'h3' }, SIZES), undefined)
  })

  test('does not take an echo for an answer', async (t) => {
    const { socket, ...echo } = await openUdp(t)
    socket.on('message', (data, from) => socket.send(data.subarray(0, 22), from.port, from.address))
    assert.equal(await probePath({ ...echo, hostId: 'h2' }, SIZES), undefined)
  })
})
