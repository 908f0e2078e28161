// The setting `missing_variables`. A starting host cannot know whether it founds a cluster or has yet to
// find one, so a cluster is judged at its first service.

import type { Table } from '../cluster/store/table.ts'
import { MISSING_VARIABLES } from '../spec/settings/host-settings.ts'
import { isEarlierCluster } from './legacy/earlier-cluster.ts'
import { getRecord } from './records/define-record.ts'
import { settingCodec } from './records/kinds.ts'
import type { ClusterState } from './state.ts'

const KEY = settingCodec.key(MISSING_VARIABLES)

const isNewCluster = (table: Table, state: ClusterState): boolean =>
  !table.get(KEY) && state.projects.size === 0 && !isEarlierCluster(state)

/** Undefined in a cluster that began without this setting, until a user chooses. */
export const readMissingVariablesSetting = (
  table: Table,
  state: ClusterState,
): string | undefined =>
  isNewCluster(table, state)
    ? 'refuse'
    : getRecord(table, settingCodec, MISSING_VARIABLES) || undefined

/** Call it before a service is stored. As an amendment, it loses to whatever other hosts have. */
export const markNewCluster = (table: Table, state: ClusterState): void => {
  if (isNewCluster(table, state)) table.amend(KEY, 'refuse', 1)
}
