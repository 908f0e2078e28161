import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerInspect, HostConfig } from '../../drivers/docker/container-types.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import type { ImageFetcherOptions } from '../images/image-fetcher.ts'
import type { ReplicaNetworksOptions } from '../networks/replica-networks.ts'
import type { ObservedContainer } from '../observed-container.ts'
import type { HostAssignments } from './assignments.ts'
import type { EngineVolumes } from './observe-engine.ts'
import type { ObservedReplicas } from './observed-replicas.ts'
import type { ReplicaReport } from './replica-report.ts'
import type { ReplicaTaskContext } from './replica-tasks.ts'
import type { RequiredImageLookup } from './required-images.ts'

/** What the supervisor of a host's replicas needs from its node. */
export type SuperviseReplicasOptions = Pick<
  ReplicaNetworksOptions,
  'routing' | 'extraEndpoints'
> & {
  docker: RuntimeDocker &
    Pick<Docker, 'killContainer'> &
    RequiredImageLookup &
    ImageFetcherOptions['docker'] &
    ReplicaNetworksOptions['docker']
  /** Where missing images come from, and what follows their arrival. */
  fetching: Pick<ImageFetcherOptions, 'remoteEngines' | 'findLogin' | 'onFetched' | 'fetchCopy'>
  /** The container of the host's node. */
  node: ContainerInspect
  /** What must run here, given the containers and the volumes on this host. */
  assignments(containers: readonly ObservedContainer[], volumes: EngineVolumes): HostAssignments
  /** Awaited after `assignments`, so that no container is started or removed ahead of its anchors. */
  anchorsSettled?(): Promise<void>
  /** The DNS server of legacy replicas. */
  dns: string
  /** The host's address on the replicas' network. */
  gateway: string
  logConfig(): HostConfig['LogConfig']
  drainMs: number
  /** The addresses to which the proxy has open or very recent connections. */
  usedAddresses(): Promise<ReadonlySet<string>>
  waitForPorts?: ReplicaTaskContext['waitForPorts']
  renderFiles?: ReplicaTaskContext['renderFiles']
  /** Where the replicas that have finished are saved for the next start of the node. */
  finalStatesFile: string
  /** Where their outcomes are saved, which outlast their containers. */
  outcomesFile: string
  /** By replica key: what the host reported before this agent started. */
  savedReports?: ReadonlyMap<string, ReplicaReport> | undefined
  /** The node's container has kept running. */
  isAgentRestart: boolean
  /** Where their restarts are saved. */
  restartsFile: string
  /** Where the progress of their hooks is saved. */
  hookJournalFile: string
  canConnect(address: string, timeoutMs: number, signal: AbortSignal): Promise<boolean>
  onObserved(observed: ObservedReplicas): void
  onPassFailed?(error: string): void
  log: Logger
  signal: AbortSignal
}

/** The addresses of replicas with open connections, through the node's proxy or the router. */
export const readUsedAddresses = async ({
  usedAddresses,
  routing,
}: SuperviseReplicasOptions): Promise<Set<string>> =>
  new Set(
    (await Promise.all([usedAddresses(), routing.usedAddresses()])).flatMap((set) => [...set]),
  )
