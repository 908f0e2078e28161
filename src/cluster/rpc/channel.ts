// The peer channel is HTTPS between agents, authenticated by a key derived from the cluster secret.
// It carries what gossip cannot: API calls, replicated records, large payloads and probes.

import type { Socket } from 'node:net'
import type { TlsOptions } from 'node:tls'
import { sumBy } from 'es-toolkit'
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
import { type ChannelKeys, findKey, serverTls } from './tls.ts'

/** The TLS options of the listening side, and a callback for failed handshakes. */
type PeerListenerTls = {
  tls: TlsOptions
  /** `code` is a Node.js error code, such as `ERR_SSL_...` or `ERR_TLS_HANDSHAKE_TIMEOUT`. */
  onRefused(code: string, address: string): void
}

const FETCH_TIMEOUT_MS = 30_000
const INSECURE_REASON =
  'this cluster is not encrypted (SERFNODE_INSECURE=1), and the peer channel needs encryption'
const NO_SECRET_REASON = 'this node does not have the secret of its cluster yet'

/** Creates both sides of this node's peer channel. They open once the cluster secret is known. */
export const createChannel = ({
  onTime,
  onRetired,
  log,
  signal,
}: {
  onTime?: PeerTimeListener | undefined
  /** Called when the node at `address` says that this node's secret was replaced. */
  onRetired?(address: PeerAddress): void
  log: Logger
  signal: AbortSignal
}) => {
  const acquired = deferred<ChannelKeys | undefined>()
  /** The open connections from other nodes, each with the cluster id that it named. */
  const incoming = new Map<Socket, string>()
  let keys: ChannelKeys | undefined
  let peerClient: PeerClient | undefined
  let closedReason = NO_SECRET_REASON
  let refused = 0
  let closedBytes = 0

  const onRefused = (code: string, address: string): void => {
    refused++
    // Logs the 1st, 10th, 100th and so on, so that outsiders cannot flood the log.
    if (!/^10*$/.test(String(refused))) return
    const failure =
      code === 'ERR_TLS_HANDSHAKE_TIMEOUT'
        ? 'did not finish the handshake with the key'
        : 'did not prove that it has the key'
    const message = `peer channel: ${address} ${failure} of this cluster and is refused`
    log.warn({ address, code, refused }, message)
  }
  const track = (socket: Socket, cluster: string): void => {
    incoming.set(socket, cluster)
    socket.once('close', () => {
      incoming.delete(socket)
      closedBytes += socket.bytesRead
    })
  }
  const waitForListenerTls = async (): Promise<PeerListenerTls | undefined> => {
    const first = await acquired.promise
    return first && { tls: serverTls(() => keys ?? first, track), onRefused }
  }
  const useKeys = (next: ChannelKeys): void => {
    if (next.identity !== keys?.identity) {
      peerClient?.close()
      peerClient = createPeerClient(next, (address) => {
        if (keys?.identity === next.identity) onRetired?.(address)
      })
    }
    keys = next
    for (const [socket, cluster] of incoming) if (!findKey(next, cluster)) socket.destroy()
  }
  const route = (member: Member): { client: PeerClient; address: PeerAddress } => {
    const address = findPeerAddress(member)
    if (!peerClient) throw new PeerError('peer-none', `request to ${member.name}: ${closedReason}`)
    if (address) return { client: peerClient, address }
    const reason = member.refused ? 'its tags are invalid' : 'it is a plain Serf agent'
    throw new PeerError('peer-none', `request to ${member.name}: it has no peer channel, ${reason}`)
  }
  signal.addEventListener('abort', () => peerClient?.close(), { once: true })

  return {
    /**
     * Opens the channel, or disables it if there are no keys. A later call changes the keys, and
     * closes the connections that were opened with any other.
     */
    use: (next: ChannelKeys | undefined): void => {
      if (next) useKeys(next)
      else closedReason = INSECURE_REASON
      acquired.resolve(next)
    },
    /** Resolves to the listener's TLS settings, or to undefined if the channel is disabled. */
    secure: waitForListenerTls(),
    /** The client for requests to other nodes. Undefined while there is no secret. */
    getClient: (): PeerClient | undefined => peerClient,
    isOpen: (): boolean => peerClient !== undefined,
    probe: createProbe(() => peerClient, onTime),
    /** Rejects with PeerError. */
    get: async (member: Member, request: PeerRequest): Promise<PeerResponse> => {
      const { client, address } = route(member)
      return client.open(address, request)
    },
    tunnel: async (member: Member, request: PeerRequest) => {
      const { client, address } = route(member)
      return client.tunnel(address, request)
    },
    /** Returns the body of a response with status 200. Otherwise rejects with PeerError. */
    fetch: async (
      member: Member,
      path: string,
      maxBytes: number,
      until: AbortSignal,
    ): Promise<Buffer> => {
      const { client, address } = route(member)
      const request = { path, maxBytes, timeoutMs: FETCH_TIMEOUT_MS, signal: until }
      const { status, body } = await client.read(address, request)
      if (status === 200) return body
      throw new PeerError('peer-answer', `request to ${member.name} for ${path}: status ${status}`)
    },
    /** The number of bytes that other nodes have sent to the listener. */
    received: (): number => closedBytes + sumBy([...incoming.keys()], ({ bytesRead }) => bytesRead),
    /** The number of connections that failed to prove that they are from this cluster. */
    refused: (): number => refused,
  }
}
