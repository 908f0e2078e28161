// Which of the scheduler's records are dropped after the table's retention period.
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Retention } from '../../cluster/store/retention.ts'
import type { Table } from '../../cluster/store/table.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import type { ClusterState } from '../state.ts'
import { isServiceTombstone } from '../stored-records.ts'
import { moveCodec, noticeCodec, runLogCodec, serviceCodec } from './kinds.ts'

const isDeletedService = ({ key, value }: TableEntry): boolean =>
  key.startsWith(serviceCodec.prefix) && isServiceTombstone(value)

/** The literal ones are those of `policies/`. */
const TRANSIENT_PREFIXES = [
  noticeCodec.prefix,
  moveCodec.prefix,
  'alert/',
  'alert-error/',
  'schedule-vote/',
  'schedule-request/',
]

export const SCHEDULER_RETENTION: Retention = {
  isTombstone: isDeletedService,
  isTransient: ({ key }) => TRANSIENT_PREFIXES.some((prefix) => key.startsWith(prefix)),
}

/**
 * Removes the old run logs of deleted jobs. While a job exists, its log keeps it from running again.
 * An amendment loses to the log of a job that was created again meanwhile.
 */
export const dropObsoleteRunLogs = (table: Table, { runLogs, services }: ClusterState): void => {
  for (const name of runLogs.keys()) {
    const key = runLogCodec.key(name)
    if (table.isOld(key) && !services.has(splitServiceKey(name).join('/')))
      table.amend(key, undefined, 1)
  }
}
