import { uptime } from 'node:os'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { FIELD_VALIDATORS } from '../../cluster/catalog/fields.ts'
import { seedPeerAddress } from '../../cluster/keys/absent-nodes.ts'
import { createClusterClock } from '../../cluster/membership/cluster-clock.ts'
import type { PeerClient } from '../../cluster/rpc/peer-client.ts'
import type { Probe } from '../../cluster/rpc/probe.ts'
import type { Seed } from '../../cluster/secret/token.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { wallClockOffsetMs } from '../../lib/time.ts'
import { type BootRecord, formatTimestamp } from '../node/boot.ts'

/** How long startup may wait for a seed that is down. */
const CONNECT_TIMEOUT_MS = 500
/** A first request takes four round trips: one for TCP, two for TLS, and its own. */
const SEED_TIMEOUT_MS = 4 * CONNECT_TIMEOUT_MS
const MAX_BYTES = 4_096

type NodeClockOptions = {
  boot: Pick<BootRecord, 'id' | 'timestamp' | 'hostUp'>
  catalog: Catalog
  probe: Probe
  getClient(): PeerClient | undefined
  /** Called with a corrected value for the `timestamp` tag. */
  onTimestamp(timestamp: string): void
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Keeps this node's advertised start time correct even if its clock is wrong or gets set. */
export const createNodeClock = ({
  boot,
  catalog,
  probe,
  getClient,
  ...options
}: NodeClockOptions) => {
  const others = () =>
    catalog.snapshot().members.filter(({ id, status }) => id !== boot.id && status === 'alive')
  const clock = createClusterClock({
    ...options,
    started: { advertised: 1000 * Number(boot.timestamp), monotonic: 1000 * boot.hostUp },
    now: Date.now,
    monotonic: createUptimeClock(),
    others: () => others().map(({ id }) => id),
    changes: (until) => catalog.changes(until),
    probe: (id, until) => {
      const member = others().find((other) => other.id === id)
      return member && probe(member, until)
    },
    onStartTime: (startedAt) => {
      const timestamp = formatTimestamp(startedAt)
      // Other nodes would refuse this node for an invalid timestamp.
      if (FIELD_VALIDATORS.timestamp(timestamp)) options.onTimestamp(timestamp)
    },
  })
  const fetchSeedTime = async (seed: Seed): Promise<number> => {
    const [client, address, { signal }] = [getClient(), seedPeerAddress(seed), options]
    const hostPort = joinHostPort(address.host, address.port)
    if (!client || !(await canConnectTcp(hostPort, CONNECT_TIMEOUT_MS, signal)))
      throw new Error(`no peer channel to ${hostPort}`)
    const request = { path: '/healthz', timeoutMs: SEED_TIMEOUT_MS, maxBytes: MAX_BYTES, signal }
    const time = Date.parse((await client.read(address, request)).headers.date ?? '')
    if (Number.isNaN(time)) throw new Error('the response has no valid Date header')
    return time
  }
  return {
    ...clock,
    /** Gets the cluster's time before joining, so that a wrong clock never takes an older node's role. */
    syncWithSeeds: async (seeds: readonly Seed[]): Promise<void> => {
      const time = await Promise.any(seeds.slice(0, 3).map(fetchSeedTime)).catch(() => undefined)
      if (time !== undefined) clock.setSeedTime(time)
    },
  }
}

/** The host's uptime in ms. It is read again only after the wall clock has jumped, as at a suspend. */
const createUptimeClock = () => {
  let reading = { wallOffset: Number.NaN, origin: 0 }
  return (): number => {
    const wallOffset = wallClockOffsetMs()
    if (wallOffset !== reading.wallOffset)
      reading = { wallOffset, origin: 1000 * uptime() - performance.now() }
    return reading.origin + performance.now()
  }
}

export type NodeClock = ReturnType<typeof createNodeClock>
