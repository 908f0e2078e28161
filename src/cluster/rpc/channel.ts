import type { TlsOptions } from 'node:tls'
import { deferred } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import type { Member } from '../catalog/member.ts'
import { PeerError } from './errors.ts'
import { findPeerAddress } from './peer-address.ts'
import {
  createPeerClient,
  type PeerAddress,
  type PeerClient,
  type PeerRequest,
  type PeerResponse,
} from './peer-client.ts'
import { createProbe, type PeerTimeListener } from './probe.ts'
import { type PeerCredentials, serverTls } from './tls.ts'

/** What the end that is called listens with, and who is told when a handshake fails. */
export type PeerListenerTls = {
  tls: TlsOptions
  /** `code` is Node's, such as `ERR_SSL_...` or `ERR_TLS_HANDSHAKE_TIMEOUT`. */
  onRefused(code: string, address: string): void
}

const FETCH_MS = 30_000
const INSECURE =
  'this cluster is not encrypted (SERFNODE_INSECURE=1), and the peer channel needs encryption'
const WAITING = 'this node does not have the secret of its cluster yet'

/** This node's ends of the peer channel; there is none before the cluster's secret is known. */
export const createChannel = ({
  onTime,
  log,
  signal,
}: {
  onTime?: PeerTimeListener | undefined
  log: Logger
  signal: AbortSignal
}) => {
  const credentials = deferred<PeerCredentials | undefined>()
  let dial: PeerClient | undefined
  let why = WAITING
  let refused = 0

  const onRefused = (code: string, address: string): void => {
    refused++
    // Logs the 1st, 10th, 100th and so on, so that strangers cannot fill the log.
    if (!/^10*$/.test(String(refused))) return
    const what =
      code === 'ERR_TLS_HANDSHAKE_TIMEOUT'
        ? 'did not finish the handshake with the key'
        : 'did not prove that it has the key'
    const message = `peer channel: ${address} ${what} of this cluster and is refused`
    log.warn({ address, code, refused }, message)
  }
  const secureOf = async (): Promise<PeerListenerTls | undefined> => {
    const known = await credentials.promise
    return known && { tls: serverTls(known), onRefused }
  }
  const reach = (member: Member): { by: PeerClient; place: PeerAddress } => {
    const place = findPeerAddress(member)
    if (!dial) throw new PeerError('peer-none', `ask ${member.name}: ${why}`)
    if (place) return { by: dial, place }
    const none = member.refused ? 'its tags are invalid' : 'it is a plain Serf agent'
    throw new PeerError('peer-none', `ask ${member.name}: it has no peer channel, ${none}`)
  }
  signal.addEventListener('abort', () => dial?.close(), { once: true })

  return {
    /** Opens it; undefined when there is no secret to prove. Only the first call counts. */
    use: (known: PeerCredentials | undefined): void => {
      if (dial || why !== WAITING) return
      if (known === undefined) {
        why = INSECURE
        credentials.resolve(undefined)
        return
      }
      dial = createPeerClient(known)
      credentials.resolve(known)
    },
    /** How others are let in; undefined when they are not. */
    secure: secureOf(),
    /** Calls to other nodes; undefined as long as there is no secret. */
    dial: (): PeerClient | undefined => dial,
    isOpen: (): boolean => dial !== undefined,
    probe: createProbe(() => dial, onTime),
    /** Rejects with PeerError. */
    get: async (member: Member, call: PeerRequest): Promise<PeerResponse> => {
      const { by, place } = reach(member)
      return by.open(place, call)
    },
    tunnel: async (member: Member, call: PeerRequest) => {
      const { by, place } = reach(member)
      return by.tunnel(place, call)
    },
    /** The whole body of an answer with status 200; rejects with PeerError. */
    fetch: async (
      member: Member,
      path: string,
      maxBytes: number,
      until: AbortSignal,
    ): Promise<Buffer> => {
      const { by, place } = reach(member)
      const call = { path, maxBytes, answerMs: FETCH_MS, signal: until }
      const { status, body } = await by.read(place, call)
      if (status === 200) return body
      throw new PeerError('peer-answer', `ask ${member.name} for ${path}: status ${status}`)
    },
    /** How many connections did not prove that they come from this cluster. */
    refused: (): number => refused,
  }
}
