// Decides from the checks of the tunnel to one peer when it needs the fallback, and what is to blame.

/** `no-handshake`: answered, but in a session that is about to expire. `unrouted`: nothing to carry. */
export type Echo = 'answered' | 'no-handshake' | 'silent' | 'unrouted'

/** `dropped`: a ping over UDP got no answer, while one over TCP at the same time did. */
export type Trial = 'passed' | 'dropped'

/**
 * - `wireguard`: its packets pass over TCP, but not over UDP.
 * - `unstable`: it has failed again soon after its return to UDP.
 * - `silent`: it carries nothing on either path, so the path is not to blame.
 * - `silent-without-tcp`: it carries nothing, and the fallback does not connect.
 */
export type TunnelFault = 'wireguard' | 'unstable' | 'silent' | 'silent-without-tcp'

/** Times are of a monotonic clock. */
export type TunnelHealth = {
  /** Echoes in a row that have failed. */
  misses: number
  /** Trials that were dropped since the tunnel was last on UDP. */
  drops: number
  /** Since then, something has pointed to a fault on the UDP path. */
  isUdpAtFault: boolean
  /** How many such faults have followed each other closely, and when the last one ended. */
  faults: number
  returnedAt: number
  /** No trial before this. */
  heldUntil: number
}

export const HEALTHY: TunnelHealth = {
  misses: 0,
  drops: 0,
  isUdpAtFault: false,
  faults: 0,
  returnedAt: 0,
  heldUntil: 0,
}

/** Each is 3 s of pings. */
const MISSES_UNTIL_FALLBACK = 3
/** Over half a minute, which is longer than a router takes to be replaced. */
const MISSES_UNTIL_REPORT = 9
const DROPS_UNTIL_REPORT = 3
const RELAPSE_MS = 600_000
const HOLD = { firstMs: 60_000, factor: 4, maxMs: 3_600_000 }

export const afterEcho = (health: TunnelHealth, echo: Echo | undefined): TunnelHealth => {
  const misses = echo === 'silent' || echo === 'no-handshake' ? health.misses + 1 : 0
  // The fallback has helped at once.
  const isCured =
    echo === 'answered' && needsFallback(health) && health.misses < 2 * MISSES_UNTIL_FALLBACK
  return { ...health, misses, isUdpAtFault: health.isUdpAtFault || isCured }
}

export const afterDrop = (health: TunnelHealth): TunnelHealth => {
  const drops = health.drops + 1
  return { ...health, drops, isUdpAtFault: health.isUdpAtFault || drops >= DROPS_UNTIL_REPORT }
}

/** A path that fails again soon has to wait for its next trial, and longer each time. */
export const afterFallback = (health: TunnelHealth, now: number): TunnelHealth => {
  const faults = now - health.returnedAt < RELAPSE_MS ? health.faults : 0
  const holdMs = faults && Math.min(HOLD.maxMs, HOLD.firstMs * HOLD.factor ** (faults - 1))
  return { ...health, faults, heldUntil: now + holdMs }
}

export const afterReturn = (health: TunnelHealth, now: number): TunnelHealth => {
  const { faults, returnedAt, isUdpAtFault } = health
  return isUdpAtFault
    ? { ...HEALTHY, faults: faults + 1, returnedAt: now }
    : { ...HEALTHY, faults, returnedAt }
}

export const needsFallback = ({ misses }: TunnelHealth): boolean => misses >= MISSES_UNTIL_FALLBACK

export const isHeld = ({ heldUntil }: TunnelHealth, now: number): boolean => now < heldUntil

/** A stray datagram may have turned WireGuard away from the fallback. Ever rarer, as each costs an exec. */
export const needsEndpointReset = ({ misses }: TunnelHealth): boolean =>
  misses > MISSES_UNTIL_FALLBACK && Number.isInteger(Math.log2(misses - MISSES_UNTIL_FALLBACK))

export const findTunnelFault = (
  health: TunnelHealth,
  hasFallback: boolean,
  now: number,
): TunnelFault | undefined => {
  if (health.misses >= MISSES_UNTIL_REPORT) return hasFallback ? 'silent' : 'silent-without-tcp'
  if (!hasFallback) return undefined
  if (health.drops >= DROPS_UNTIL_REPORT) return 'wireguard'
  return health.misses === 0 && isHeld(health, now) ? 'unstable' : undefined
}
