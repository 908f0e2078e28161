// What a host does for projects besides running their replicas: it lists them in the catalog, runs
// their handlers and templates, and admits them to the API.

import { createHostSettings } from '../../../host/host-settings.ts'
import type { createIngressDiffer } from '../../../host/ingress/serving-hosts.ts'
import type { ObservedReplicas } from '../../../runtime/replicas/observed-replicas.ts'
import { rankHandlerHosts, readProjectHandlers } from '../../../scheduler/project-handlers.ts'
import { type ClusterView, isSyncing } from '../../../scheduler/view.ts'
import { INGRESS_PROJECT } from '../../../spec/ingress/system-project.ts'
import { toReplicaListing } from '../../../views/replica-listing.ts'
import type { HostContext } from '../host-context.ts'
import { publishApiPorts } from '../settings/publish-api-ports.ts'
import { saveHostSettings } from '../settings/saved-settings.ts'
import { createReplicaTemplates } from './replica-templates.ts'

export const createHostExtensions = (context: HostContext) => {
  const { node, engine, wake, signal } = context
  const { boot, catalog, replicas, kv, shared, restart, onProblem, log } = node
  const { table } = context.identity
  const templates = createReplicaTemplates({
    boot,
    engine,
    catalog,
    replicas,
    kv,
    onProblem,
    log,
    signal,
  })
  const settings = createHostSettings({
    shared,
    table,
    saveSettings: saveHostSettings,
    publishPorts: (ports, onRelay, stop) => publishApiPorts(context, ports, onRelay, stop),
    confirmBinding: async (report, stop) =>
      (await import('../settings/confirm-binding.ts')).confirmBinding(context, report, stop),
    onChange: wake,
    onProblem,
    restart,
    log,
    signal,
  })
  let diffIngress: ReturnType<typeof createIngressDiffer> | undefined
  let loading: Promise<void> | undefined
  const loadIngressDiffer = async (): Promise<void> => {
    diffIngress = (await import('../../../host/ingress/serving-hosts.ts')).createIngressDiffer()
    wake()
  }
  return {
    /** `addresses` is by member name. */
    update: (view: ClusterView, addresses: ReadonlyMap<string, string>): void => {
      // What a host knows before it has its peers' records is out of date.
      if (isSyncing(view)) return
      const { members } = catalog.snapshot()
      const startedAt = new Map(members.map(({ id, tags }) => [id, Number(tags['timestamp']) || 0]))
      // The handlers come first, so that they hear of this change.
      const assignment = {
        handlers: readProjectHandlers(table, view),
        self: view.self,
        hosts: rankHandlerHosts(view, startedAt),
      }
      node.assignHandlers(assignment)
      replicas.apply(toReplicaListing(view, addresses))
      if (!loading && view.state.projects.has(INGRESS_PROJECT)) loading = loadIngressDiffer()
      // Until a first host opens its ports, its node knows only the address of its own container.
      const event = diffIngress?.(view, boot.reach === 'hosts' ? addresses : new Map(), assignment)
      if (event) node.publishEvent(event)
    },
    onObserved: (observed: ObservedReplicas): void => {
      templates.onObserved(observed)
      node.apiCallers.update(observed)
    },
    renderFiles: templates.filesOf,
    facts: settings.facts,
    run: settings.run,
  }
}
