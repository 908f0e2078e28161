/*
 * The connections of the TCP fallback. They go to the proxy of the other host, with the cluster's
 * certificate on both sides, and that proxy passes them to its agent's socket. The caller sends
 * "FROM TO\n" with the two host ids, and the agent answers with an empty line if it accepts.
 */

import { once } from 'node:events'
import { chown, readFile, rm } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import { joinStreams } from '../../lib/net.ts'
import { untilAborted } from '../../lib/time.ts'
import { NetworkError } from '../errors.ts'
import { TUNNEL_SNI } from '../proxy/haproxy-backends.ts'

type DialOptions = {
  address: string
  port: number
  from: string
  to: string
  /** The path of the cluster's certificate and key. */
  certificate: string
}

type ListenOptions = {
  path: string
  /** The proxy's, which alone may connect. */
  uid: number
  hostId: string
  /** Returns the stream for a connection from that host, or undefined to refuse it. */
  accept(from: string): Promise<Duplex> | undefined
}

const TIMEOUT_MS = 3_000
const MAX_LINE_LENGTH = 256

/** Resolves once the other host's agent has accepted. */
export const dialFallback = async (options: DialOptions): Promise<Duplex> => {
  const { address, port, from, to, certificate } = options
  const pem = await readFile(certificate)
  const tls = { cert: pem, key: pem, ca: pem, servername: TUNNEL_SNI }
  const socket = connect({ host: address, port, ...tls }).setNoDelay()
  socket.write(`${from} ${to}\n`)
  await readLine(socket)
  return socket
}

/** Accepts connections until the signal aborts, and resolves once it listens. */
export const listenForFallbacks = async (
  { path, uid, hostId, accept }: ListenOptions,
  signal: AbortSignal,
): Promise<void> => {
  const serve = async (socket: Socket): Promise<void> => {
    const [from = '', to] = (await readLine(socket)).split(' ')
    const stream = to === hostId && (await accept(from))
    if (!stream) return void socket.destroy()
    socket.write('\n')
    joinStreams(socket, stream)
  }
  // The caller tries again.
  const server = createServer((socket) => serve(socket).catch(() => socket.destroy()))
  await rm(path, { force: true })
  await once(server.listen(path), 'listening')
  void untilAborted(signal).then(() => server.close())
  await chown(path, uid, -1)
}

/** The other side sends nothing after the line until it is answered. Destroys the socket on failure. */
const readLine = (socket: Socket): Promise<string> =>
  new Promise((resolve, reject) => {
    let text = ''
    const timer = setTimeout(() => socket.destroy(), TIMEOUT_MS)
    const onData = (chunk: Buffer): void => {
      text += chunk.toString('latin1')
      if (text.length > MAX_LINE_LENGTH) return void socket.destroy()
      if (!text.endsWith('\n')) return
      clearTimeout(timer)
      socket.off('data', onData).pause()
      resolve(text.slice(0, -1))
    }
    socket.on('data', onData).on('error', reject)
    socket.once('close', () => {
      clearTimeout(timer)
      reject(new NetworkError('tunnel', 'open the TCP fallback: no answer', { retryable: true }))
    })
  })
