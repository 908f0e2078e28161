import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { untilAborted } from '../../lib/time.ts'
import { answerPacket, type DnsRequestContext } from './answer-packet.ts'

type ResponderOptions = {
  host: string
  port: number
  /** The current zone. While it is undefined, nothing is answered. */
  zone: () => Pick<DnsRequestContext, 'zone' | 'origin' | 'serial'> | undefined
  /** How long an idle TCP connection stays open. */
  idleMs?: number
  signal: AbortSignal
}

/** Real queries for the zone are far shorter. */
const MAX_QUERY_BYTES = 1_024
const MAX_CONNECTIONS = 20
const IDLE_MS = 5_000
const MAX_CONNECTION_MS = 60_000
/** Limits the responses that are buffered for a client that does not read. */
const MAX_UNSENT_BYTES = 256 * 1024

/** Serves the zone over UDP and TCP until `signal` aborts. Throws if it cannot listen. */
export const runResponder = async (options: ResponderOptions): Promise<void> => {
  const { host, port, zone, idleMs = IDLE_MS, signal } = options
  const answer = (
    packet: Buffer,
    transport: DnsRequestContext['transport'],
  ): Buffer | undefined => {
    const current = packet.length > MAX_QUERY_BYTES ? undefined : zone()
    return current && answerPacket(packet, { ...current, transport, random: Math.random })
  }

  const udp = createSocket('udp4')
  const tcp = createServer((socket) => serveTcp(socket, idleMs, (packet) => answer(packet, 'tcp')))
  tcp.maxConnections = MAX_CONNECTIONS
  const sockets = new Set<Socket>()
  tcp.on('connection', (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  try {
    udp.on('message', (packet, from) => {
      // A raw socket can send from port 0, and `send` would throw for it.
      if (from.port === 0) return
      const response = answer(packet, 'udp')
      // A failed send is like a lost packet: the client retries.
      if (response) udp.send(response, from.port, from.address, () => {})
    })
    const failed = Promise.race([rejectOnError(udp), rejectOnError(tcp)])
    udp.bind(port, host)
    await Promise.race([once(udp, 'listening'), failed])
    tcp.listen(port, host)
    await Promise.race([once(tcp, 'listening'), failed])
    await Promise.race([untilAborted(signal), failed])
  } finally {
    udp.close()
    tcp.close()
    for (const socket of sockets) socket.destroy()
  }
}

const rejectOnError = async (emitter: NodeJS.EventEmitter): Promise<never> => {
  const [error] = await once(emitter, 'error')
  throw error
}

/** DNS over TCP: a sequence of messages, each with a two-byte length prefix. */
const serveTcp = (
  socket: Socket,
  idleMs: number,
  answer: (packet: Buffer) => Buffer | undefined,
): void => {
  let buffered = Buffer.alloc(0)
  socket.setTimeout(idleMs, () => socket.destroy())
  const lifetime = setTimeout(() => socket.destroy(), MAX_CONNECTION_MS)
  socket.once('close', () => clearTimeout(lifetime))
  // A client that disconnects or resets is not worth a log line.
  socket.on('error', () => socket.destroy())
  socket.on('data', (data) => {
    buffered = Buffer.concat([buffered, data])
    while (buffered.length >= 2) {
      const length = buffered.readUInt16BE(0)
      if (length > MAX_QUERY_BYTES || socket.writableLength > MAX_UNSENT_BYTES)
        return void socket.destroy()
      if (buffered.length < 2 + length) return
      const response = answer(buffered.subarray(2, 2 + length))
      buffered = buffered.subarray(2 + length)
      if (!response) return void socket.destroy()
      const size = Buffer.alloc(2)
      size.writeUInt16BE(response.length)
      socket.write(Buffer.concat([size, response]))
    }
  })
}
