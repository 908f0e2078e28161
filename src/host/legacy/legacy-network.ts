// Connects the legacy path to the scheduler. Until a service needs it, it is not loaded and does nothing.
import type { LegacyService } from '../../network/topology/proxy-routes.ts'
import { type LegacyPath, loadLegacyPath } from '../../runtime/legacy/network/load.ts'
import type { ProjectPorts } from '../../runtime/legacy/network/port-publisher.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import type { ClusterState } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { hasLegacyVersion } from '../../spec/service/service-spec.ts'

type HostLegacyOptions = {
  /** The state that the host has saved. Its replicas must be known from the first pass on. */
  saved: ClusterState
  gateway: string
  publishers: Parameters<LegacyPath['withPortPublishers']>[1]
  onLoaded(): void
}

type LegacyInput = {
  view: ClusterView
  assignments: HostAssignments
  observed: ObservedReplicas | undefined
  memberAddresses: ReadonlyMap<string, string>
}

export const openHostLegacy = async ({
  saved,
  gateway,
  publishers,
  onLoaded,
}: HostLegacyOptions) => {
  let path: LegacyPath | undefined = isNeeded(saved) ? await loadLegacyPath() : undefined
  return {
    /** False while the path is being loaded for this state. */
    prepare: (state: ClusterState): boolean => {
      if (path || !isNeeded(state)) return true
      void loadLegacyPath().then((loaded) => {
        path = loaded
        onLoaded()
      })
      return false
    },
    findServices: ({
      view,
      assignments,
      observed,
      memberAddresses,
    }: LegacyInput): LegacyService[] =>
      path?.findLegacyServices(assignments, {
        observed,
        gateway,
        remoteBackends: path.findRemoteBackends(view, memberAddresses),
      }) ?? [],
    withPortPublishers: (assignments: HostAssignments): HostAssignments =>
      path?.withPortPublishers(assignments, publishers) ?? assignments,
    observePorts: (
      assignments: HostAssignments,
      observed: ObservedReplicas | undefined,
    ): ReadonlyMap<string, ProjectPorts> =>
      path?.observePublishedPorts(assignments, observed) ?? new Map(),
  }
}

export type HostLegacy = Awaited<ReturnType<typeof openHostLegacy>>

const isNeeded = ({ services }: ClusterState): boolean =>
  [...services.values()].some(hasLegacyVersion)
