// Which of the scheduler's records are dropped after the table's retention period.

import type { Retention } from '../../cluster/store/retention.ts'
import type { Table } from '../../cluster/store/table.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import type { ClusterState } from '../state.ts'
import { findKind } from './find-kind.ts'
import { runLogCodec } from './kinds.ts'

export const SCHEDULER_RETENTION: Retention = {
  isTombstone: ({ key, value }) => findKind(key)?.isTombstone?.(value) ?? false,
  isTransient: ({ key }) => findKind(key)?.isTransient ?? false,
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
