import { findPeerAddress, type PeerMember } from './peer-address.ts'
import type { PeerClient } from './peer-client.ts'

const TIMEOUT_MS = 1_000
const MAX_BYTES = 4_096

/** Checks whether a member's agent answers. Never rejects. Returns undefined without a channel. */
export type Probe = (member: PeerMember, signal: AbortSignal) => Promise<boolean> | undefined

/** Receives a member's clock in unix ms, with a resolution of one second. */
export type PeerTimeListener = (id: string, time: number) => void

/**
 * Requests `/healthz` over the peer channel, with a timeout of one second. `getClient` returns
 * undefined until the secret is known, and always in a cluster without one.
 */
export const createProbe =
  (getClient: () => PeerClient | undefined, onTime: PeerTimeListener = () => {}): Probe =>
  (member, signal) => {
    const [address, client] = [findPeerAddress(member), getClient()]
    if (address === undefined || client === undefined) return undefined
    const request = { path: '/healthz', timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES, signal }
    return client.read(address, request).then(
      ({ status, headers }) => {
        const time = Date.parse(headers.date ?? '')
        if (!Number.isNaN(time)) onTime(member.id, time)
        return status === 200
      },
      // The reason is dropped here. A real request to that member reports it.
      () => false,
    )
  }
