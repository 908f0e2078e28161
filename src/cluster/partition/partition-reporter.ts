import type { Logger } from '../../lib/log.ts'
import { monotonicNow, wallClockOffsetMs } from '../../lib/time.ts'
import type { Member } from '../catalog/catalog.ts'
import type { KnownMember, KnownMembers } from './known-members.ts'
import type { Partition } from './partition.ts'
import { diffPartition, type ReportedEvent, reportedMissingIds } from './partition-change.ts'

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
