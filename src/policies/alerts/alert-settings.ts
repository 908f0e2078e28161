// `alerts/PROJECT`: where the alerts and heartbeats of a project go.
import type { Table } from '../../cluster/store/table.ts'
import { getRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { alertSettingsCodec } from '../../scheduler/records/kinds.ts'
import { type ClusterState, listDeployedProjects } from '../../scheduler/state.ts'
import { type AlertSettings, hasReceivers } from '../../spec/service/policies.ts'

export const setAlertSettings = (table: Table, project: string, settings?: AlertSettings): void =>
  updateRecord(
    table,
    alertSettingsCodec,
    project,
    settings && hasReceivers(settings) ? settings : undefined,
  )

export const readAlertSettings = (
  table: Pick<Table, 'get'>,
  state: ClusterState,
): [project: string, settings: AlertSettings][] =>
  listDeployedProjects(state).flatMap((project) => {
    const settings = getRecord(table, alertSettingsCodec, project)
    return settings ? [[project, settings]] : []
  })
