// Tests the tunnel to one peer with WireGuard's own packets, which a firewall may treat unlike a probe.
import { monotonicNow } from '../../lib/time.ts'
import type { RunCheck } from './check-session.ts'
import type { UdpAddress } from './path-probe.ts'
import type { Echo, Trial } from './tunnel-health.ts'

export type CheckTarget = UdpAddress & {
  hostId: string
  publicKey: string
  /** Where its router answers a ping. Absent while either router may not know the other. */
  transits?: readonly string[] | undefined
}

/** Takes the next datagram of this length out of the fallback. Returns a function that cancels that. */
export type Divert = (length: number, onDatagram: (datagram: Buffer) => void) => () => void

export type TunnelChecks = {
  /** Pings the peer's router, on whichever path the tunnel takes now. Undefined if that says nothing. */
  echo(): Promise<Echo | undefined>
  /** Sends one ping over UDP while all else stays on the fallback. */
  tryUdp(divert: Divert): Promise<Trial | undefined>
}

const PING = { bytes: 28, requests: 6 }
/** WireGuard's header and authentication tag. */
const OVERHEAD_BYTES = 32
/** One for each end, which must not take the other's trial for an answer. They fit the smallest MTU. */
const TRIAL_BYTES = [464, 480] as const
/** WireGuard renews a session that is in use after 120 s, and gives it up after 180 s. */
const HANDSHAKE_SECONDS = { overdue: 135, expired: 185 }

/** Pings a router at any of these addresses. Undefined if this host's own router cannot ask. */
export const pingRouter = async (run: RunCheck, addresses: readonly string[]) => {
  const result = await run('ping', PING.bytes, PING.requests, ...addresses)
  if (result === 'yes') return 'answered'
  return result === 'no' ? 'silent' : undefined
}

export const createTunnelChecks = (
  run: RunCheck,
  self: string,
  target: () => CheckTarget,
): TunnelChecks => {
  let handshakeDueAt = 0

  const isHandshakeOverdue = async (): Promise<boolean> => {
    if (monotonicNow() < handshakeDueAt) return false
    const age = Number(await run('age', target().publicKey))
    // An expired session answers no ping, so such an age comes from a clock that was set.
    if (!(age >= 0 && age < HANDSHAKE_SECONDS.expired)) return false
    handshakeDueAt = monotonicNow() + (HANDSHAKE_SECONDS.overdue - age) * 1000
    return age >= HANDSHAKE_SECONDS.overdue
  }

  const echo = async (): Promise<Echo | undefined> => {
    const { transits } = target()
    if (!transits) return undefined
    if (transits.length === 0) return 'unrouted'
    const result = await pingRouter(run, transits)
    return result === 'answered' && (await isHandshakeOverdue()) ? 'no-handshake' : result
  }

  const tryUdp = async (divert: Divert): Promise<Trial | undefined> => {
    const { hostId, address, port, transits: [transit] = [] } = target()
    if (transit === undefined) return undefined
    const [own, theirs] = self < hostId ? TRIAL_BYTES : [TRIAL_BYTES[1], TRIAL_BYTES[0]]
    let sent: Promise<string | undefined> | undefined
    const cancel = divert(own + OVERHEAD_BYTES, (datagram) => {
      sent = run('send', address, port, datagram.toString('hex'), theirs + OVERHEAD_BYTES, transit)
    })
    const overUdp = await run('ping', own, 1, transit)
    cancel()
    // The router has followed a datagram from the peer, and has left the fallback by itself.
    if (!sent) return overUdp === 'yes' ? 'passed' : undefined
    const overTcp = await sent
    if (overTcp === 'udp') return 'passed'
    return overUdp === 'no' && overTcp === 'yes' ? 'dropped' : undefined
  }

  return { echo, tryUdp }
}
