import type { ProbeState } from '../rpc/prober.ts'
import type { KnownMember, KnownMembers } from './known-members.ts'

/**
 * - `cut or dead`: Serf lists the member as failed, and it answers no probes.
 * - `no gossip`: Serf lists it as failed, but it answers on the peer channel.
 * - `not reached`: Serf lists it as alive, but it answers no probes from this node.
 */
export type MissingState = 'cut or dead' | 'no gossip' | 'not reached'

export type MissingMember = Readonly<{
  id: string
  name: string
  role: string
  state: MissingState
  /** When this node last heard from it, in ISO 8601. */
  since: string
}>

/** How much of the cluster this node sees. This is the content of `/serfnode/partition.json`. */
export type Partition = Readonly<{
  /** Whether any member is missing. */
  split: boolean
  /** Whether this node reaches less than half of the others. */
  isolated: boolean
  /** This node sees `seen` of `known` members, itself included. */
  seen: number
  known: number
  /** At most 100, those missing longest first. */
  missing: readonly MissingMember[]
}>

type PartitionInput = {
  known: KnownMembers
  probes: { of(id: string): ProbeState; isolatedSince(): number | undefined }
  /** Unix ms on the monotonic clock, like all times in the input. */
  now: number
  /** How many ms the wall clock is ahead of the monotonic one. */
  wallClockOffset?: number
}

/** A partition, and the delay after which it may change even without new input. */
type PartitionAssessment = { partition: Partition; recheckMs: number | undefined }

/** A member that answers no probe for this long is missing, whatever gossip says. */
const SILENT_MS = 10_000
const SILENT_MISSES = 3
/** A member that is lost for longer no longer counts, although joining it is still retried. */
const COUNT_LOST_FOR_MS = 24 * 3_600_000
const MAX_LISTED_MISSING = 100
const FAST_RECHECK_MS = 500
const SLOW_RECHECK_MS = 60_000

/** Live members count as part of the cluster, and so do those recently seen to disappear. */
export const countsAsMember = (
  { lostAt, isWitnessed }: Pick<KnownMember, 'lostAt' | 'isWitnessed'>,
  now: number,
): boolean => lostAt === undefined || (isWitnessed && now - lostAt < COUNT_LOST_FOR_MS)

/** Works out which members are missing, from gossip and probe results. */
export const assessPartition = ({
  known,
  probes,
  now,
  wallClockOffset = 0,
}: PartitionInput): PartitionAssessment => {
  const others = [...known.values()].filter((member) => countsAsMember(member, now))
  const isolatedSince = probes.isolatedSince()
  const mayBeIsolated = others.length >= 2 && isolatedSince !== undefined
  const isolated = mayBeIsolated && now - isolatedSince >= SILENT_MS
  const missing = others
    .flatMap(
      (member) =>
        toMissingMember(member, probes.of(member.id), { now, wallClockOffset, isolated }) ?? [],
    )
    .sort((a, b) => (a.since === b.since ? compare(a.id, b.id) : compare(a.since, b.since)))
  const hasUnreachable = others.some(
    ({ id, status }) => status === 'alive' && probes.of(id).reach === 'unreachable',
  )
  return {
    partition: {
      split: missing.length > 0,
      isolated,
      seen: 1 + others.length - missing.length,
      known: 1 + others.length,
      missing: missing.slice(0, MAX_LISTED_MISSING),
    },
    recheckMs:
      mayBeIsolated || hasUnreachable
        ? FAST_RECHECK_MS
        : missing.length > 0
          ? SLOW_RECHECK_MS
          : undefined,
  }
}

const toMissingMember = (
  { id, name, role, status, firstSeen, lostAt }: KnownMember,
  { reach, answeredAt, misses }: ProbeState,
  { now, wallClockOffset, isolated }: { now: number; wallClockOffset: number; isolated: boolean },
): MissingMember | undefined => {
  const identity = { id, name, role }
  if (lostAt !== undefined) {
    const state = reach === 'reachable' ? 'no gossip' : 'cut or dead'
    // Prefer the time of the last answer, which is earlier than Serf's verdict.
    const usesLostAt = misses === 0 || answeredAt < firstSeen || answeredAt > lostAt
    return {
      ...identity,
      state,
      since: toIsoTime((usesLostAt ? lostAt : answeredAt) + wallClockOffset),
    }
  }
  const isSilent = misses >= SILENT_MISSES && now - answeredAt >= SILENT_MS
  if (status !== 'alive' || !(isSilent || (isolated && reach === 'unreachable'))) return undefined
  return { ...identity, state: 'not reached', since: toIsoTime(answeredAt + wallClockOffset) }
}

const toIsoTime = (ms: number): string => new Date(ms).toISOString()

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
