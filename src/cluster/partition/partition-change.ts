import type { MissingMember, Partition } from './partition.ts'

/**
 * What is to be told: `split`, of those that are newly missing, or of all when the node has found
 * itself cut off; or `healed`, of those that are back.
 */
export type PartitionChange = { type: 'split' | 'healed'; ids: readonly string[] }

/** What is seen now. */
type SeenSplit = Pick<Partition, 'isolated'> & {
  missing: readonly Pick<MissingMember, 'id' | 'state' | 'since'>[]
}

/** A history of events, as far as it tells of splits. */
export type ReportedEvent = { type: string; members?: readonly { id: string }[] }

/** What was told so far: who is missing, and whether the node is the one that is cut off. */
export type ReportedPartition = { ids: ReadonlySet<string>; isolated: boolean }

/** Who answers is not told as missing before Serf has said so for as long. */
const DOUBTED_MS = 10_000

/**
 * What changed between the members that were told as missing and those that are. Coming back one
 * by one is no news until nobody is missing any more. After a cut of one direction the one who came
 * back spreads that the others are dead, and they take a moment to say that they are not.
 */
export const diffPartition = (
  told: ReportedPartition,
  { missing, isolated }: SeenSplit,
  now: number,
): PartitionChange | undefined => {
  const isNewlyIsolated = isolated && !told.isolated && missing.length > 0
  if (isNewlyIsolated) return { type: 'split', ids: missing.map(({ id }) => id) }
  const isSure = ({ state, since }: Pick<MissingMember, 'state' | 'since'>): boolean =>
    state !== 'no gossip' || now - Date.parse(since) >= DOUBTED_MS
  const fresh = missing.filter((one) => !told.ids.has(one.id) && isSure(one)).map(({ id }) => id)
  if (fresh.length > 0) return { type: 'split', ids: fresh }
  if (missing.length > 0 || told.ids.size === 0) return undefined
  return { type: 'healed', ids: [...told.ids] }
}

/** Who was told as missing by the agent that ran before this one. */
export const reportedMissingIds = (records: readonly ReportedEvent[]): Set<string> => {
  const told = new Set<string>()
  for (const { type, members = [] } of records) {
    if (type === 'healed') told.clear()
    if (type === 'split') for (const { id } of members) told.add(id)
  }
  return told
}
