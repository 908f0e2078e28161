// Up to 1.0.0. Connects the legacy network to the pass of a host.
// Until a service needs it, its code is not loaded and nothing is done.
import type { LegacyService } from '../../network/migrations/proxied-replicas.ts'
import { hasLegacyVersion } from '../../runtime/migrations/network/legacy-version.ts'
import { type LegacyPath, loadLegacyPath } from '../../runtime/migrations/network/load.ts'
import type { ProjectPorts } from '../../runtime/migrations/network/port-publisher.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import type { ClusterState, HostFacts } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'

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

export const toPortStatuses = (ports: ReadonlyMap<string, ProjectPorts>): HostFacts['ports'] =>
  Object.fromEntries(
    [...ports].flatMap(([project, { of, isOpen, trouble }]) =>
      isOpen || trouble ? [[project, { configHash: of, ...(trouble && { error: trouble }) }]] : [],
    ),
  )
