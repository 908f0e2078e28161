/*
 * Carries WireGuard's datagrams over a byte stream. The router sends them to a UDP socket of its node,
 * and takes that socket for the peer. On the stream, each has a 16-bit length in front. An empty frame
 * is a heartbeat.
 */

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { Duplex } from 'node:stream'
import { joinHostPort } from '../../lib/net.ts'
import type { UdpAddress } from './path-probe.ts'

export type FallbackOptions = {
  /** The node's address on the router's uplink. */
  nodeAddress: string
  router: UdpAddress
}

export type Fallback = {
  /** To be piped to and from the other node. It emits `active` at the first frame from there. */
  stream: Duplex
  /** Where the router must send the peer's datagrams. */
  endpoint: string
  /** Makes the other end active, which then answers in kind. */
  sendHeartbeat(): void
}

const LENGTH_BYTES = 2
/** Beyond this, datagrams are dropped, as on any congested link. */
export const MAX_QUEUED_BYTES = 256 * 1024
const HEARTBEAT_MS = 3_000
const MAX_SILENT_HEARTBEATS = 4

/** The socket is closed when the stream is destroyed. A datagram that `intercept` takes is not sent. */
export const openFallback = async (
  { nodeAddress, router }: FallbackOptions,
  intercept: (datagram: Buffer) => boolean = () => false,
): Promise<Fallback> => {
  const socket = await connectToRouter(nodeAddress, router)
  const decode = createFrameDecoder()
  let isActive = false
  let silentHeartbeats = 0

  const stream = new Duplex({
    read: () => {
      // Datagrams are pushed as they arrive.
    },
    write: (chunk: Buffer, _encoding, done) => {
      silentHeartbeats = 0
      if (!isActive) activate()
      for (const datagram of decode(chunk))
        if (datagram.length > 0 && socket.getSendQueueSize() < MAX_QUEUED_BYTES)
          socket.send(datagram)
      done()
    },
    final: () => stream.destroy(),
    destroy: (error, done) => {
      clearInterval(timer)
      socket.close(() => done(error))
    },
  })
  const send = (datagram: Buffer): void => {
    if (stream.readableLength < MAX_QUEUED_BYTES) stream.push(toFrame(datagram))
  }
  const sendHeartbeat = (): void => send(Buffer.alloc(0))
  const activate = (): void => {
    isActive = true
    sendHeartbeat()
    stream.emit('active')
  }
  const timer = setInterval(() => {
    if (++silentHeartbeats > MAX_SILENT_HEARTBEATS) stream.destroy()
    else if (isActive) sendHeartbeat()
  }, HEARTBEAT_MS)
  socket.on('message', (datagram) => intercept(datagram) || send(datagram))
  return { stream, endpoint: joinHostPort(nodeAddress, socket.address().port), sendHeartbeat }
}

/** A connected socket receives only what the router sends. */
const connectToRouter = async (nodeAddress: string, { address, port }: UdpAddress) => {
  const socket = createSocket({ type: 'udp4', recvBufferSize: MAX_QUEUED_BYTES })
  socket.on('error', () => {
    // The router is restarting. WireGuard expects datagrams to get lost.
  })
  try {
    await once(socket.bind(0, nodeAddress), 'listening')
    socket.connect(port, address)
    await once(socket, 'connect')
    return socket
  } catch (error) {
    socket.close()
    throw error
  }
}

const toFrame = (datagram: Buffer): Buffer => {
  const frame = Buffer.allocUnsafe(LENGTH_BYTES + datagram.length)
  frame.writeUInt16BE(datagram.length)
  datagram.copy(frame, LENGTH_BYTES)
  return frame
}

/** Returns a function that takes bytes cut anywhere, and returns the datagrams that they complete. */
const createFrameDecoder = () => {
  let rest: Buffer = Buffer.alloc(0)
  return (chunk: Buffer): Buffer[] => {
    const datagrams: Buffer[] = []
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    while (rest.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + rest.readUInt16BE()
      if (rest.length < end) break
      datagrams.push(rest.subarray(LENGTH_BYTES, end))
      rest = rest.subarray(end)
    }
    return datagrams
  }
}
