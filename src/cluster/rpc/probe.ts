import { findPeerAddress, type PeerMember } from './peer-address.ts'
import type { PeerClient } from './peer-client.ts'

/** How long a member may take to answer. */
const PROBE_MS = 1_000
const MOST_BYTES = 4_096

/** Asks a member whether its agent answers; never rejects. Undefined: there is no channel to it. */
export type Probe = (member: PeerMember, signal: AbortSignal) => Promise<boolean> | undefined

/** What time it is at a member, in unix ms, to the second. */
export type PeerTimeListener = (id: string, time: number) => void

/**
 * Asks the channel of a member for `/healthz`, within a second. `dial` gives undefined as long as the
 * secret is not known, and in a cluster that has none.
 */
export const createProbe =
  (dial: () => PeerClient | undefined, onTime: PeerTimeListener = () => {}): Probe =>
  (member, signal) => {
    const [place, by] = [findPeerAddress(member), dial()]
    if (place === undefined || by === undefined) return undefined
    const call = { path: '/healthz', answerMs: PROBE_MS, maxBytes: MOST_BYTES, signal }
    return by.read(place, call).then(
      ({ status, headers }) => {
        const time = Date.parse(headers.date ?? '')
        if (!Number.isNaN(time)) onTime(member.id, time)
        return status === 200
      },
      // Why it does not answer is told to whoever asks it for something.
      () => false,
    )
  }
