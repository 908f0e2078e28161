import type { ApiBody } from '../api/schema/components.ts'
import type { Table } from '../cluster/store/table.ts'
import { readHostSettings, toSettingsStatuses } from '../scheduler/host-settings.ts'
import { readIngressTexts } from '../scheduler/ingress/settings.ts'
import type { ClusterView } from '../scheduler/view.ts'

export const toSettingsView = (table: Table, view: ClusterView): ApiBody<'HostSettings'> => {
  const ofNodes = readHostSettings(table)
  return {
    settings: { ...ofNodes, ...readIngressTexts(table) },
    hosts: toSettingsStatuses(view, ofNodes),
  }
}
