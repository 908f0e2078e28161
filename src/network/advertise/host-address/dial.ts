// Both ends of a trial connection between two machines.

import { once } from 'node:events'
import { connect, createServer, isIPv4 } from 'node:net'
import { splitHostPort } from '../../../lib/net.ts'
import { deadlineSignal } from '../../../lib/time.ts'

export type DialRequest = {
  /** `ip:port`. The first that answers counts. */
  targets: readonly string[]
  /** Only a listener with this password counts, because another machine may have the same address. */
  password?: string | undefined
}

export type DialResult = {
  /** The local address of the connection. Absent if no target answered. */
  source?: string | undefined
  /** Where a listener saw the connection come from, which behind NAT is not `source`. */
  seenAs?: string | undefined
}

/** Long enough to send a lost SYN twice more. */
const TIMEOUT_MS = 5_000
/** A listener whose command was killed must free its port. */
const LIFETIME_MS = 120_000
const MAX_REPLY_BYTES = 256

export const dial = async ({ targets, password }: DialRequest): Promise<DialResult> => {
  const done = new AbortController()
  const timer = setTimeout(() => done.abort(), TIMEOUT_MS)
  const attempts = targets.map((target) => dialOne(target, password, done.signal))
  try {
    return await Promise.any(attempts)
  } catch {
    return {}
  } finally {
    clearTimeout(timer)
    done.abort()
  }
}

const dialOne = async (
  target: string,
  password: string | undefined,
  signal: AbortSignal,
): Promise<DialResult> => {
  const socket = connect({ ...splitHostPort(target), signal }).on('error', () => {})
  await once(socket, 'connect')
  const source = socket.localAddress
  if (password === undefined) return { source }
  let reply = ''
  for await (const chunk of socket) {
    reply += chunk
    if (reply.length > MAX_REPLY_BYTES) break
  }
  const [answer, seenAs = ''] = reply.trim().split(' ')
  if (answer !== password || !isIPv4(seenAs)) throw new Error('another program answers')
  return { source, seenAs }
}

/** Tells each client the password, and the address that it comes from. Resolves to the port. */
export const listen = async (
  { port, password }: { port: number; password: string },
  signal = deadlineSignal(LIFETIME_MS),
): Promise<unknown> => {
  const server = createServer((socket) => {
    socket.on('error', () => {}).end(`${password} ${socket.remoteAddress}\n`)
    socket.destroySoon()
  })
  await once(server.listen({ port, host: '0.0.0.0', signal }), 'listening')
  return (server.address() as { port: number }).port
}
