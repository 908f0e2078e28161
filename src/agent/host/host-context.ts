import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { ReplicaCatalog } from '../../cluster/catalog/replicas/replica-catalog.ts'
import type { ProbeResults } from '../../cluster/rpc/prober.ts'
import type { Kv } from '../../cluster/store/kv.ts'
import type { ServiceEvent } from '../../events/bus/types.ts'
import type { HostClock, ProblemReporter } from '../../host/environment.ts'
import type { ServicesSession } from '../../host/host-services.ts'
import type { HostState } from '../../host/host-state.ts'
import type { HostIdentity, IdentityCluster } from '../../host/identity/open-identity.ts'
import type { Logger } from '../../lib/log.ts'
import { monotonicNow } from '../../lib/time.ts'
import type { RouterStatus } from '../../network/router/router-config.ts'
import type { HostLoadWatch } from '../../runtime/health/watch-load.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import type { SecretIdentity } from '../../scheduler/ingress/exposed-keys.ts'
import type { ClusterState } from '../../scheduler/state.ts'
import type { SharedSettings } from '../../spec/settings/host-settings.ts'
import type { Settings } from '../../spec/types.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { SharedTables } from '../cluster/shared-tables.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import type { ApiCallers } from './projects/api-callers.ts'
import type { HandlerAssignment } from './projects/project-handlers.ts'

/** What the rest of the node provides to its host. */
export type NodeForHost = {
  settings: Settings
  shared: SharedSettings
  boot: BootRecord
  isAgentRestart: boolean
  catalog: Catalog
  replicas: ReplicaCatalog
  kv: Kv
  secret(): SecretIdentity
  probes: ProbeResults
  /** Yields the name of each member whose probe by Serf has failed. */
  suspicions(signal: AbortSignal): AsyncIterable<string>
  channel: Pick<PeerChannel, 'tunnel' | 'get' | 'fetch'>
  records: Omit<SharedTables, 'kv' | 'table' | 'run'>
  /** Supplies the endpoints of other nodes' roles, and proxies connections to services. */
  proxy: Pick<NodeProxy, 'names' | 'serveServices'>
  apiCallers: Pick<ApiCallers, 'update'>
  assignHandlers(assignment: HandlerAssignment): void
  publishEvent(event: ServiceEvent): void
  /** Leaves the cluster. */
  leave(): Promise<void>
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
  onProblem: ProblemReporter
  log: Logger
}

/** A host that has joined its network and knows who it is. */
export type IdentifiedHost = ServicesSession & {
  node: NodeForHost
  engine: LocalEngine
  net: HostSubnet
  cluster: IdentityCluster
  identity: HostIdentity
  /** The node was configured to join a cluster. */
  hasPeer: boolean
}

/** What the parts of a host are made from. Nothing in host/ knows this type. */
export type HostContext = IdentifiedHost & {
  /** The records with which the host has started. */
  saved: ClusterState
  state: HostState
  /** Requests a pass of the host. */
  wake(): void
  /** Requests a pass of the reconciler. */
  wakeReplicas(): void
  load: HostLoadWatch
  protectRouter(status: RouterStatus): Promise<void>
}

export const SYSTEM_CLOCK: HostClock = { now: monotonicNow, wall: Date.now }
