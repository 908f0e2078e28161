import type { Logger } from '../../lib/log.ts'
import { monotonicNow, wallClockOffsetMs } from '../../lib/time.ts'
import type { Member } from '../catalog/catalog.ts'
import type { KnownMember, KnownMembers } from './known-members.ts'
import type { MissingMember, Partition } from './partition.ts'

/** `split`: these members are missing. `healed`: these are back, and none is missing any more. */
type PartitionReport = { type: 'split' | 'healed'; members: readonly Member[] }

type PartitionReporterOptions = {
  isAgentRestart: boolean
  /** This node's event history, including the events of the previous agent. */
  history(): readonly ReportedEvent[]
  report(event: PartitionReport): void
  log: Logger
}

/** A restarted agent has no probe results yet, and must not mistake that for a healed partition. */
const WARM_UP_MS = 12_000

/**
 * A change to report. `split` lists the newly missing members, or all missing ones if this node has
 * just become isolated. `healed` lists the members that are back.
 */
type PartitionChange = { type: 'split' | 'healed'; ids: readonly string[] }

type ObservedPartition = Pick<Partition, 'isolated'> & {
  missing: readonly Pick<MissingMember, 'id' | 'state' | 'since'>[]
}

/** The fields of an event record that matter for partitions. */
type ReportedEvent = { type: string; members?: readonly { id: string }[] }

/** What has been reported so far: the missing members, and whether this node is isolated. */
type ReportedPartition = { ids: ReadonlySet<string>; isolated: boolean }

/** A member that answers probes is reported only after Serf has listed it as failed this long. */
const REFUTATION_GRACE_MS = 10_000

/** Logs and emits one event for each change in the set of missing members. */
export const createPartitionReporter = ({
  isAgentRestart,
  history,
  report,
  log,
}: PartitionReporterOptions) => {
  const startedAt = monotonicNow()
  let reportedIds: Set<string> | undefined
  let isIsolationReported = false
  return (partition: Partition, members: KnownMembers): boolean => {
    reportedIds ??= isAgentRestart ? reportedMissingIds(history()) : new Set()
    const { seen, known, isolated } = partition
    const reported = { ids: reportedIds, isolated: isIsolationReported }
    const change = diffPartition(reported, partition, monotonicNow() + wallClockOffsetMs())
    isIsolationReported = isolated
    const isWarmingUp = isAgentRestart && monotonicNow() - startedAt < WARM_UP_MS
    if (!change) return false
    if (isWarmingUp && change.type === 'healed') return true
    const affected = change.ids.flatMap((id) => {
      const member = members.get(id)
      return member ? [toMember(member)] : []
    })
    if (change.type === 'split') for (const id of change.ids) reportedIds.add(id)
    else reportedIds.clear()
    const names = affected.map(({ name }) => name)
    if (change.type === 'split') log.warn({ seen, known, missing: names }, 'split')
    else log.info({ seen, known }, 'healed')
    report({ type: change.type, members: affected })
    return false
  }
}

const toMember = ({ id, name, role, addr, port, tags, status }: KnownMember): Member => ({
  id,
  name,
  role,
  addr,
  port,
  tags,
  status: status === 'alive' ? 'alive' : 'failed',
})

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
