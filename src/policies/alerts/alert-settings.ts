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

/** One for each project with receivers that this host does not understand, in the form of `GET /v1/alerts`. */
export const listSkippedReceivers = (table: Pick<Table, 'records'>) =>
  table.records().flatMap(({ key, value }) => {
    const { prefix, findUnknown } = alertSettingsCodec
    const unknown = key.startsWith(prefix) && findUnknown(value)
    if (!unknown) return []
    const error = `this host skips it, because its Serfnode is too old for its ${unknown}; upgrade this host`
    return { name: 'unknown receiver', projects: [key.slice(prefix.length)], error }
  })

export const readAlertSettings = (
  table: Pick<Table, 'get'>,
  state: ClusterState,
): [project: string, settings: AlertSettings][] =>
  listDeployedProjects(state).flatMap((project) => {
    const settings = getRecord(table, alertSettingsCodec, project)
    return settings ? [[project, settings]] : []
  })
