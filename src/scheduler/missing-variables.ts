// The setting `missing_variables`. A starting host cannot know whether it founds a cluster or has yet to
// find one, so a cluster is judged at its first service. Older hosts pass the record on untouched.
import type { Table } from '../cluster/store/table.ts'
import { VARIABLES_CAPABILITY } from '../spec/service/capabilities.ts'
import { MISSING_VARIABLES } from '../spec/settings/host-settings.ts'
import { advertisedCapabilities } from '../spec/versions/capabilities.ts'
import { getRecord } from './records/define-record.ts'
import { settingCodec } from './records/kinds.ts'
import type { ClusterState } from './state.ts'

const KEY = settingCodec.key(MISSING_VARIABLES)

const hasOlderHost = ({ hosts }: ClusterState): boolean =>
  [...hosts.values()].some(
    ({ engineLabels }) => !advertisedCapabilities(engineLabels).includes(VARIABLES_CAPABILITY),
  )

const isNewCluster = (table: Table, state: ClusterState): boolean =>
  !table.get(KEY) && state.projects.size === 0 && !hasOlderHost(state)

/** Undefined in a cluster of an earlier release, until a user chooses. */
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

/** Call it with the saved state, which after an upgrade still has the host's older record. */
export const markEarlierCluster = (table: Table, saved: ClusterState): void => {
  if (!table.get(KEY) && hasOlderHost(saved)) table.amend(KEY, '', 2)
}
