import { uptime } from 'node:os'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { FIELD_VALIDATORS } from '../../cluster/catalog/fields.ts'
import { seedPeerAddress } from '../../cluster/keys/absent-nodes.ts'
import { createClusterClock } from '../../cluster/membership/cluster-clock.ts'
import type { PeerClient } from '../../cluster/rpc/peer-client.ts'
import type { Probe } from '../../cluster/rpc/probe.ts'
import type { Seed } from '../../cluster/secret/token.ts'
import type { Logger } from '../../lib/log.ts'
import { type BootRecord, formatTimestamp } from '../node/boot.ts'

/** So long a start may wait for a seed that does not answer. */
const SEED_MS = 500
const MOST_BYTES = 4_096

export type NodeClockOptions = {
  boot: Pick<BootRecord, 'id' | 'timestamp' | 'hostUp'>
  catalog: Catalog
  probe: Probe
  dial(): PeerClient | undefined
  /** The tag `timestamp` is to be this one from here on. */
  onTimestamp(timestamp: string): void
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Keeps the start that this node tells right, though its clock may be wrong, or be set. */
export const createNodeClock = ({ boot, catalog, probe, dial, ...options }: NodeClockOptions) => {
  const others = () =>
    catalog.snapshot().members.filter(({ id, status }) => id !== boot.id && status === 'alive')
  const clock = createClusterClock({
    ...options,
    started: { told: 1000 * Number(boot.timestamp), steady: 1000 * boot.hostUp },
    now: Date.now,
    steady: () => 1000 * uptime(),
    others: () => others().map(({ id }) => id),
    changes: (until) => catalog.changes(until),
    ask: (id, until) => {
      const member = others().find((one) => one.id === id)
      return member && probe(member, until)
    },
    onStart: (at) => {
      const timestamp = formatTimestamp(at)
      // With another one this node would be refused.
      if (FIELD_VALIDATORS.timestamp(timestamp)) options.onTimestamp(timestamp)
    },
  })
  const timeAt = async (seed: Seed): Promise<number> => {
    const call = { path: '/healthz', answerMs: SEED_MS, maxBytes: MOST_BYTES }
    const answer = await dial()?.read(seedPeerAddress(seed), { ...call, signal: options.signal })
    const time = Date.parse(answer?.headers.date ?? '')
    if (Number.isNaN(time)) throw new Error('its answer has no valid Date header')
    return time
  }
  return {
    ...clock,
    /** Asks the cluster for the time before this node joins, so that it never takes a name of others. */
    ask: async (seeds: readonly Seed[]): Promise<void> => {
      const time = await Promise.any(seeds.slice(0, 3).map(timeAt)).catch(() => undefined)
      if (time !== undefined) clock.begin(time)
    },
  }
}

export type NodeClock = ReturnType<typeof createNodeClock>
