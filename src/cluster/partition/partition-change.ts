import type { MissingMember, Partition } from './partition.ts'

/**
 * A change to report. `split` lists the newly missing members, or all missing ones if this node has
 * just become isolated. `healed` lists the members that are back.
 */
type PartitionChange = { type: 'split' | 'healed'; ids: readonly string[] }

type ObservedPartition = Pick<Partition, 'isolated'> & {
  missing: readonly Pick<MissingMember, 'id' | 'state' | 'since'>[]
}

/** The fields of an event record that matter for partitions. */
export type ReportedEvent = { type: string; members?: readonly { id: string }[] }

/** What has been reported so far: the missing members, and whether this node is isolated. */
type ReportedPartition = { ids: ReadonlySet<string>; isolated: boolean }

/** A member that answers probes is reported only after Serf has listed it as failed this long. */
const REFUTATION_GRACE_MS = 10_000

/**
 * Compares the reported partition with the current one. Returning members are not reported until
 * all are back. After a one-way partition, the returning node gossips that the others are dead, and
 * they need a moment to refute that.
 */
export const diffPartition = (
  reported: ReportedPartition,
  { missing, isolated }: ObservedPartition,
  now: number,
): PartitionChange | undefined => {
  const isNewlyIsolated = isolated && !reported.isolated && missing.length > 0
  if (isNewlyIsolated) return { type: 'split', ids: missing.map(({ id }) => id) }
  const isConfirmed = ({ state, since }: Pick<MissingMember, 'state' | 'since'>): boolean =>
    state !== 'no gossip' || now - Date.parse(since) >= REFUTATION_GRACE_MS
  const newlyMissing = missing
    .filter((member) => !reported.ids.has(member.id) && isConfirmed(member))
    .map(({ id }) => id)
  if (newlyMissing.length > 0) return { type: 'split', ids: newlyMissing }
  if (missing.length > 0 || reported.ids.size === 0) return undefined
  return { type: 'healed', ids: [...reported.ids] }
}

/** The members that the previous agent reported as missing. */
export const reportedMissingIds = (history: readonly ReportedEvent[]): Set<string> => {
  const reported = new Set<string>()
  for (const { type, members = [] } of history) {
    if (type === 'healed') reported.clear()
    if (type === 'split') for (const { id } of members) reported.add(id)
  }
  return reported
}
