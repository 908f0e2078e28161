import type { ProbeState } from '../rpc/prober.ts'
import type { KnownMember, KnownMembers } from './known-members.ts'

/**
 * `cut or dead`: Serf says failed, and nothing of it answers. `no gossip`: Serf says failed, but it
 * answers on its peer channel. `not reached`: gossip holds it alive, and nothing of it answers here.
 */
export type MissingState = 'cut or dead' | 'no gossip' | 'not reached'

/** A member that should be there. */
export type MissingMember = Readonly<{
  id: string
  name: string
  role: string
  state: MissingState
  /** When this node last had a sign of it, ISO 8601. */
  since: string
}>

/** How much of the cluster this node sees; `/serfnode/partition.json`. */
export type Partition = Readonly<{
  /** Somebody is missing. */
  split: boolean
  /** This node itself is cut off: it reaches less than half of the others. */
  isolated: boolean
  /** Members that this node sees, itself too, of those that it knows of. */
  seen: number
  known: number
  /** Those missed longest first, 100 at most. */
  missing: readonly MissingMember[]
}>

export type PartitionInput = {
  known: KnownMembers
  probes: { of(id: string): ProbeState; isolatedSince(): number | undefined }
  /** Unix ms by a clock that nobody sets, as all times here. */
  now: number
  /** How many ms the clock that people see is ahead of it. */
  ahead?: number
}

/** A sight, and after how many ms it may be another one although nothing new was heard. */
export type PartitionAssessment = { partition: Partition; lookAgainMs: number | undefined }

/** A member of which nothing is heard for so long is missing, whatever gossip still says. */
const SILENT_MS = 10_000
const SILENT_MISSES = 3
/** Who is away for longer is not counted any more; it is still looked for. */
const COUNTED_MS = 24 * 3_600_000
const MISSING_SHOWN = 100
const SOON_MS = 500
const SELDOM_MS = 60_000

/** Who counts as a part of the cluster: whoever is there, and who was seen going lately. */
export const countsAsMember = (
  { lostAt, isWitnessed }: Pick<KnownMember, 'lostAt' | 'isWitnessed'>,
  now: number,
): boolean => lostAt === undefined || (isWitnessed && now - lostAt < COUNTED_MS)

/** How much of the cluster is seen, from what gossip and the probes say. */
export const assessPartition = ({
  known,
  probes,
  now,
  ahead = 0,
}: PartitionInput): PartitionAssessment => {
  const others = [...known.values()].filter((one) => countsAsMember(one, now))
  const isolatedSince = probes.isolatedSince()
  const isLonely = others.length >= 2 && isolatedSince !== undefined
  const isolated = isLonely && now - isolatedSince >= SILENT_MS
  const missing = others
    .flatMap((one) => missingOf(one, probes.of(one.id), { now, ahead, isolated }) ?? [])
    .sort((a, b) => (a.since === b.since ? compare(a.id, b.id) : compare(a.since, b.since)))
  const isDoubtful = others.some(
    ({ id, status }) => status === 'alive' && probes.of(id).reach === 'unreachable',
  )
  return {
    partition: {
      split: missing.length > 0,
      isolated,
      seen: 1 + others.length - missing.length,
      known: 1 + others.length,
      missing: missing.slice(0, MISSING_SHOWN),
    },
    lookAgainMs: isLonely || isDoubtful ? SOON_MS : missing.length > 0 ? SELDOM_MS : undefined,
  }
}

const missingOf = (
  { id, name, role, status, firstSeen, lostAt }: KnownMember,
  { reach, answeredAt, misses }: ProbeState,
  { now, ahead, isolated }: { now: number; ahead: number; isolated: boolean },
): MissingMember | undefined => {
  const who = { id, name, role }
  if (lostAt !== undefined) {
    const state = reach === 'reachable' ? 'no gossip' : 'cut or dead'
    // The last answer was before Serf was sure.
    const isLater = misses === 0 || answeredAt < firstSeen || answeredAt > lostAt
    return { ...who, state, since: time((isLater ? lostAt : answeredAt) + ahead) }
  }
  const isSilent = misses >= SILENT_MISSES && now - answeredAt >= SILENT_MS
  if (status !== 'alive' || !(isSilent || (isolated && reach === 'unreachable'))) return undefined
  return { ...who, state: 'not reached', since: time(answeredAt + ahead) }
}

const time = (ms: number): string => new Date(ms).toISOString()

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
