// Confirms drains. A host publishes an id for each of its draining containers. Every host puts the ids
// of those that it has dropped into its router's configuration, and publishes them once that is applied.

import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import { isRemovedHost } from '../host-removal.ts'
import { isDown } from '../liveness.ts'
import type { HostRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'

/**
 * By the id of each drain of this host: the names of the hosts that it waits for. No router drops the
 * last container of a service, so a drain that is not in `dropped` waits for nobody.
 */
export const findAwaitedRouters = (
  view: ClusterView,
  dropped: readonly string[],
): Map<string, string[]> =>
  new Map(
    listDrains(view.state.hosts.get(view.self)?.network?.endpoints).map((id) => [
      id,
      dropped.includes(id) ? listUnconfirmedHosts(view, id) : [],
    ]),
  )

/** The containers of a host that have waited for routers for a while, with the names of their hosts. */
export const listSlowDrains = (view: ClusterView, { network }: HostRecord) =>
  (network?.endpoints ?? []).flatMap(({ id, service, drain }) => {
    const awaited = drain?.isSlow ? listUnconfirmedHosts(view, drain.id) : []
    return awaited.length > 0 ? { replicaId: id, service, awaited } : []
  })

/** The keys of the services with an old container on this host to which a router may still send connections. */
export const listUnconfirmedServices = (view: ClusterView, { network }: HostRecord): string[] =>
  (network?.endpoints ?? []).flatMap(({ service, drain }) =>
    drain && listUnconfirmedHosts(view, drain.id).length > 0 ? service : [],
  )

export const listDrains = (endpoints: readonly ContainerEndpoint[] = []): string[] =>
  endpoints.flatMap(({ drain }) => drain?.id ?? [])

const listUnconfirmedHosts = (view: ClusterView, drainId: string): string[] =>
  [...view.state.hosts]
    .filter(([, { network }]) => !network?.confirmedDrains?.includes(drainId))
    .flatMap(([id, host]) => (canConfirm(id, host, view) ? host.name : []))
    .sort()

/** A host whose node restarts or is upgraded counts: its router serves meanwhile. */
const canConfirm = (id: string, host: HostRecord, { state, liveness }: ClusterView): boolean =>
  !isDown(liveness.get(id)) &&
  !isRemovedHost(state, id) &&
  !host.engineFault?.isLasting &&
  !host.network?.lacksRouter
