import type { Logger } from '../../lib/log.ts'
import { monotonicNow, wallClockOffsetMs } from '../../lib/time.ts'
import type { Member } from '../catalog/catalog.ts'
import type { KnownMember, KnownMembers } from './known-members.ts'
import type { Partition } from './partition.ts'
import { diffPartition, type ReportedEvent, reportedMissingIds } from './partition-change.ts'

/** These members are missing, or nobody is any more and these are back. */
export type PartitionReport = { type: 'split' | 'healed'; members: readonly Member[] }

export type PartitionReporterOptions = {
  isAgentRestart: boolean
  /** The events of this node so far, also those of the agent before this one. */
  records(): readonly ReportedEvent[]
  report(event: PartitionReport): void
  log: Logger
}

/** A new agent has not asked anybody yet, and must not take that for a healing. */
const FIRST_MS = 12_000

/** Reports who is missing, once for each change. */
export const createPartitionReporter = ({
  isAgentRestart,
  records,
  report,
  log,
}: PartitionReporterOptions) => {
  const startedAt = monotonicNow()
  let told: Set<string> | undefined
  let isIsolationTold = false
  return (partition: Partition, members: KnownMembers): void => {
    told ??= isAgentRestart ? reportedMissingIds(records()) : new Set()
    const { seen, known, isolated } = partition
    const before = { ids: told, isolated: isIsolationTold }
    const news = diffPartition(before, partition, monotonicNow() + wallClockOffsetMs())
    isIsolationTold = isolated
    const isEarly = isAgentRestart && monotonicNow() - startedAt < FIRST_MS
    if (!news || (isEarly && news.type === 'healed')) return
    const concerned = news.ids.flatMap((id) => {
      const one = members.get(id)
      return one ? [memberOf(one)] : []
    })
    if (news.type === 'split') for (const id of news.ids) told.add(id)
    else told.clear()
    const names = concerned.map(({ name }) => name)
    if (news.type === 'split') log.warn({ seen, known, missing: names }, 'split')
    else log.info({ seen, known }, 'healed')
    report({ type: news.type, members: concerned })
  }
}

const memberOf = ({ id, name, role, addr, port, tags, status }: KnownMember): Member => ({
  id,
  name,
  role,
  addr,
  port,
  tags,
  status: status === 'alive' ? 'alive' : 'failed',
})
