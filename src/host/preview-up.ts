// The scheduler's preview of an `up`, with all else that a command needs for its plan.

import type { ApiBody } from '../api/schema/components.ts'
import type { Table } from '../cluster/store/table.ts'
import { readAlertSettings } from '../policies/alerts/alert-settings.ts'
import { locateVolume } from '../scheduler/data-locality.ts'
import { readProjectHandlers } from '../scheduler/project-handlers.ts'
import { type PreviewRequest, previewProject } from '../scheduler/releases/preview.ts'
import type { ClusterView } from '../scheduler/view.ts'
import type { ProjectSpec } from '../spec/service/service-spec.ts'
import type { ServiceView } from '../views/service-view.ts'
import {
  listProjectSettings,
  listProjectSpecs,
  listServiceSettings,
} from '../views/setting-view.ts'

type PreviewSource = {
  table: Pick<Table, 'get' | 'now' | 'index'>
  view: ClusterView
  services: readonly ServiceView[]
}

export const previewUp = (
  { table, view, services }: PreviewSource,
  project: string,
  spec: ProjectSpec,
  request: PreviewRequest,
): ApiBody<'UpPreview'> => {
  const { state, ...preview } = previewProject(table, view, project, spec, request)
  const alerts = new Map(readAlertSettings(table, view.state)).get(project)
  const handlers = readProjectHandlers(table, view).get(project)
  return {
    ...preview,
    settings: listServiceSettings(state, project),
    volume_hosts: listVolumeNames(view).map((name) => ({ name, hosts: locateVolume(name, view) })),
    deployed: {
      services: services.filter((service) => service.project === project),
      settings: [
        ...listProjectSettings({ alerts, handlers }),
        ...listServiceSettings(view.state, project),
      ],
      variables: [
        ...listProjectSpecs(view.state, project).flatMap(([service, { variables }]) =>
          variables ? { service, names: variables } : [],
        ),
        ...(alerts?.variables ? [{ names: alerts.variables }] : []),
      ],
    },
  }
}

/** A host's `data` also has the keys of replicas with anonymous volumes, such as `shop/db/1`. */
const listVolumeNames = ({ state }: ClusterView): string[] =>
  [...new Set([...state.hosts.values()].flatMap(({ data }) => data))].filter(
    (name) => !name.includes('/'),
  )
