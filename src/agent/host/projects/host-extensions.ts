// What a host does for projects besides running their replicas: it lists them in the catalog, runs
// their handlers and templates, and admits them to the API.
import type { ReplicaCatalog } from '../../../cluster/catalog/replicas/replica-catalog.ts'
import { createHostSettings, type HostSettingsOptions } from '../../../host/host-settings.ts'
import type { ObservedReplicas } from '../../../runtime/replicas/observed-replicas.ts'
import { rankHandlerHosts, readProjectHandlers } from '../../../scheduler/project-handlers.ts'
import { type ClusterView, isSyncing } from '../../../scheduler/view.ts'
import { toReplicaListing } from '../../../views/replica-listing.ts'
import type { ApiCallers } from './api-callers.ts'
import type { HandlerAssignment } from './project-handlers.ts'
import { createReplicaTemplates, type ReplicaTemplatesOptions } from './replica-templates.ts'

export type HostExtensionsOptions = HostSettingsOptions &
  ReplicaTemplatesOptions & {
    replicas: ReplicaCatalog
    apiCallers: Pick<ApiCallers, 'update'>
    assignHandlers(assignment: HandlerAssignment): void
  }

export const createHostExtensions = (options: HostExtensionsOptions) => {
  const { catalog, replicas, table } = options
  const templates = createReplicaTemplates(options)
  const settings = createHostSettings(options)
  return {
    /** `addresses` is by member name. */
    update: (view: ClusterView, addresses: ReadonlyMap<string, string>): void => {
      // What a host knows before it has its peers' records is out of date.
      if (isSyncing(view)) return
      const { members } = catalog.snapshot()
      const startedAt = new Map(members.map(({ id, tags }) => [id, Number(tags['timestamp']) || 0]))
      // The handlers come first, so that they hear of this change.
      options.assignHandlers({
        handlers: readProjectHandlers(table, view),
        self: view.self,
        hosts: rankHandlerHosts(view, startedAt),
      })
      replicas.apply(toReplicaListing(view, addresses))
    },
    onObserved: (observed: ObservedReplicas): void => {
      templates.onObserved(observed)
      options.apiCallers.update(observed)
    },
    renderFiles: templates.filesOf,
    facts: settings.facts,
    run: settings.run,
  }
}
