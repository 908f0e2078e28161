import type { Duplex } from 'node:stream'
import type { ImagesApi } from '../api/server/images-api.ts'
import type { HostMeasurements } from '../api/server/projects-api.ts'
import type { PeerFilter } from '../cluster/store/filter-table.ts'
import type { PersistedTable } from '../cluster/store/table-file.ts'
import type { ReplicaRequestHandler } from '../runtime/replicas/request-handler.ts'
import type { ClusterView } from '../scheduler/view.ts'
import type { NetworkDefinition } from '../spec/service/networking.ts'
import type { PreviousLogSource } from '../spec/task/previous-log.ts'
import type { HostOneOffs } from './network/host-one-offs.ts'
import type { HostPolicies } from './policies/host-policies.ts'

/** What the API and the rest of the node use of a host that has opened its parts. */
export type RunningHost = {
  table: PersistedTable
  peerFilter: PeerFilter
  policies: HostPolicies
  images: ImagesApi
  previousLogs(): Promise<PreviousLogSource>
  /** Runs a pass now. */
  step(): void
  anchorsSettled(): Promise<void>
  /** Whether the router would lack a peer, or its route, if the node stopped now. */
  isTunnelPending(): boolean
  health(): HostMeasurements
  openEngine(view: ClusterView, hostId: string): Promise<Duplex>
  /** Call it before these networks get their subnets. */
  refreshRoutes(networks: readonly NetworkDefinition[]): Promise<void>
  requestReplica: ReplicaRequestHandler
  /** Runs `stop` once the other members of that replica's service have agreed to stay. */
  stopMember(key: string, stop: () => Promise<void>): Promise<void>
  reserveOneOff: HostOneOffs['reserve']
}
