import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { TestContext } from 'node:test'

export const LOOPBACK = '127.0.0.1'

/** A valid public key, which differs for each number. */
export const key = (number: number): string => Buffer.alloc(32, number).toString('base64')

/** A UDP socket on loopback that records what it receives, until the test ends. */
export const openUdp = async (t: TestContext) => {
  const socket = createSocket('udp4')
  const received: Buffer[] = []
  socket.on('message', (datagram) => received.push(datagram))
  await once(socket.bind(0, LOOPBACK), 'listening')
  t.after(() => socket.close())
  return { socket, received, address: LOOPBACK, port: socket.address().port }
}

export const untilTestEnds = (t: TestContext): AbortSignal => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  return stop.signal
}
