// Up to 1.9.4, for running hosts and stored data. A cluster that began with such a host keeps warning
// of missing variables, where a new one refuses. These hosts pass the setting on untouched.
import type { Table } from '../../cluster/store/table.ts'
import { MISSING_VARIABLES } from '../../spec/settings/host-settings.ts'
import { advertisedCapabilities } from '../../spec/versions/capabilities.ts'
import { settingCodec } from '../records/kinds.ts'
import type { ClusterState } from '../state.ts'

export const isEarlierCluster = ({ hosts }: ClusterState): boolean =>
  [...hosts.values()].some(
    ({ engineLabels }) => !advertisedCapabilities(engineLabels).includes('missing-variables'),
  )

/** Call it with the saved state, which after an upgrade still has the host's older record. */
export const markEarlierCluster = (table: Table, saved: ClusterState): void => {
  const key = settingCodec.key(MISSING_VARIABLES)
  if (!table.get(key) && isEarlierCluster(saved)) table.amend(key, '', 2)
}
