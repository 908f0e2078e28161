// Connects the scheduler to a real host: feeds it the shared table, Serf's members and the local
// containers, and hands its assignments to the replica reconciler and the host's network.

import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import type { ProbeResults } from '../../cluster/rpc/prober.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createHostAnchors } from '../../host/host-anchors.ts'
import {
  observeMembers,
  readStaticFacts,
  toLocalContainers,
  toLocalVolumes,
  toPortStatuses,
  toReachFacts,
  toSavedReports,
} from '../../host/host-facts.ts'
import { createIdentityGuard } from '../../host/identity/identity-guard.ts'
import { type HostIdentity, hasConfiguredPeer } from '../../host/identity/open-identity.ts'
import { openHostLegacy } from '../../host/network/host-legacy.ts'
import { openHostNetwork } from '../../host/network/host-network.ts'
import { createHostOneOffs } from '../../host/network/host-one-offs.ts'
import { createPeerFilter } from '../../host/peer-filter.ts'
import { createHostPolicies } from '../../host/policies/host-policies.ts'
import type { PolicyContext } from '../../host/policies/policy-context.ts'
import { createRemovalWatcher, type RemovalActions } from '../../host/removal-watcher.ts'
import { createRunLogSaver } from '../../host/run-log-saver.ts'
import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { monotonicNow } from '../../lib/time.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import { defaultLogConfig } from '../../runtime/replicas/log-config.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import { toReplicaReports } from '../../runtime/replicas/replica-report.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import { superviseReplicas } from '../../runtime/replicas/supervise-replicas.ts'
import { localAssignments } from '../../scheduler/assignments.ts'
import type { LocalReplicas } from '../../scheduler/claims.ts'
import { createStateDecoder } from '../../scheduler/records/state-reader.ts'
import { createScheduler } from '../../scheduler/scheduler.ts'
import { type ClusterView, isSyncing } from '../../scheduler/view.ts'
import type { Settings } from '../../spec/types.ts'
import {
  failUnfinishedServices,
  type ServiceView,
  toServiceViews,
} from '../../views/service-view.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { SharedTables } from '../cluster/shared-tables.ts'
import type { NodeProxy } from '../network/proxy.ts'
import { readUsedAddresses } from '../network/proxy-service.ts'
import { type BootRecord, findProxyPort } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { REPLICA_FILES } from '../node/paths.ts'
import { createHostEngines } from './host-engines.ts'
import { openHostHealth } from './host-health.ts'
import { openHostImages } from './images/host-images.ts'
import { createHostExtensions, type HostExtensionsOptions } from './projects/host-extensions.ts'

export type HostSchedulingOptions = RemovalActions &
  Pick<PolicyContext, 'problems'> &
  Omit<HostExtensionsOptions, 'table' | 'onChange'> & {
    settings: Settings
    boot: BootRecord
    engine: LocalEngine
    identity: HostIdentity
    net: HostSubnet
    catalog: Catalog
    probes: ProbeResults
    channel: Pick<PeerChannel, 'tunnel' | 'get' | 'fetch'>
    records: Omit<SharedTables, 'kv' | 'table' | 'run'>
    /** Supplies the endpoints of other nodes' roles, and proxies connections to services. */
    proxy: Pick<NodeProxy, 'names' | 'serveServices'>
    onView(view: ClusterView, services: readonly ServiceView[]): void
    log: Logger
    signal: AbortSignal
  }

/** The scheduler runs at least this often, even if nothing changes. */
const MAX_IDLE_MS = 60_000

export const openHostScheduling = async (options: HostSchedulingOptions) => {
  const { settings, boot, engine, net, catalog, probes, proxy, log, signal } = options
  const { docker, inspect, socketPath } = engine
  const { self, store, table, isNew } = options.identity
  const watchRemoval = createRemovalWatcher({ ...options, store, isNew })
  const staticFacts = await readStaticFacts(docker, boot.id, findProxyPort(boot, settings))
  const hasPeer = hasConfiguredPeer(settings)
  const schedule = createScheduler({ self, table, hasPeer })
  const engines = createHostEngines({ ...options, socketPath })
  const images = await openHostImages({ ...options, ...engines, docker, table })
  const wake = createWaker()
  const guard = createIdentityGuard({ ...options, onChange: wake.now })
  const saved = createStateDecoder()(table.records())
  const legacy = await openHostLegacy({ saved, gateway: net.gateway, onLoaded: wake.now })
  const network = await openHostNetwork({
    ...options,
    self,
    store,
    savedFacts: saved.hosts.get(self)?.network,
    onChange: wake.now,
    onRouted: () => replicas.wake(),
  })
  const extensions = createHostExtensions({ ...options, table, onChange: wake.now })
  const isSaved = createRunLogSaver({ table, wake: wake.now, log, signal })
  const anchors = createHostAnchors({ ...options, onChange: wake.now })
  let local: (Omit<LocalReplicas, 'reports'> & { data: readonly string[] }) | undefined
  let observed: ObservedReplicas | undefined
  let view: ClusterView | undefined
  let desired: HostAssignments = {}

  const health = await openHostHealth({
    ...options,
    gateway: net.gateway,
    routing: network.routing,
    observed: () => observed,
    onChange: wake.now,
    reobserve: () => replicas.wake(),
  })

  const oneOffs = createHostOneOffs({
    docker,
    table,
    routing: network.routing,
    current: () => ({ view, observed }),
    wake: () => {
      wake.now()
      replicas.wake()
    },
    log,
    signal,
  })

  /** Runs the scheduler and applies its result. Returns the time at which to run it again. */
  const step = (): number => {
    if (!local) return Number.POSITIVE_INFINITY
    const { members } = catalog.snapshot()
    const ports = {
      ...toPortStatuses(legacy.observePorts(desired, observed)),
      ...network.ports.facts(),
    }
    const { facts: healthFacts, replicas: trusted } = health.assess()
    const result = schedule({
      facts: {
        ...staticFacts,
        ...guard.facts(),
        ...healthFacts,
        ...toReachFacts(members, probes),
        ...extensions.facts(),
        data: local.data,
        ...anchors.facts(),
        fetching: observed?.fetching ?? [],
        ports,
        network: network.facts(trusted),
      },
      local: { ...local, reports: trusted && toReplicaReports(trusted) },
      members: observeMembers(members, probes),
      now: monotonicNow(),
      clock: Date.now(),
    })
    if (!watchRemoval(result.view)) return result.wakeAt
    view = result.view
    images.update(view)
    const anchorsDueAt = anchors.update(view, local.volumes)
    if (!legacy.prepare(view.state)) return result.wakeAt
    const assignments = localAssignments(view, { containers: local.containers, isSaved })
    const memberAddresses = new Map(
      members.flatMap(({ id, addr, refused }) => (refused ? [] : [[id, addr] as const])),
    )
    const input = { view, assignments, observed, memberAddresses }
    const hasOtherNodes = members.some(
      ({ tags, status }) => status === 'alive' && !tags[STATE_TABLE],
    )
    if (observed) extensions.update(view, memberAddresses)
    network.update({ ...input, hasOtherNodes, legacyServices: legacy.findServices(input) })
    const next = legacy.withPortPublishers(assignments, {
      image: inspect.Config.Image,
      addressOf: network.proxyAddressOf,
    })
    if (!isDeepStrictEqual(next, desired)) replicas.wake()
    desired = next
    const services = toServiceViews(
      view,
      legacy.observePorts(desired, observed),
      network.ports.statuses(),
    )
    const syncProblem = options.records.syncProblem(STATE_TABLE)
    if (!observed) return result.wakeAt
    options.onView(view, syncProblem ? failUnfinishedServices(services, syncProblem) : services)
    // Otherwise the scheduler has written records that the view lacks.
    if (!result.isStable) return result.wakeAt
    return Math.min(result.wakeAt, anchorsDueAt, monotonicNow() + policies.update(view))
  }

  const replicas = superviseReplicas({
    docker,
    node: inspect,
    dns: net.node,
    gateway: net.gateway,
    log,
    signal,
    drainMs: settings.drain,
    ...REPLICA_FILES,
    isAgentRestart: options.isAgentRestart,
    savedReports: toSavedReports(saved.hosts.get(self)),
    canConnect: canConnectTcp,
    usedAddresses: readUsedAddresses,
    routing: network.routing,
    extraEndpoints: oneOffs.endpoints,
    waitForPorts: network.ports.waitForPorts,
    logConfig: () => defaultLogConfig(inspect),
    fetching: images.fetching,
    renderFiles: extensions.renderFiles,
    assignments: (containers, { data, names }) => {
      images.onContainers(containers.map(({ id }) => id))
      const previous = local
      local = {
        containers: toLocalContainers(containers),
        volumes: toLocalVolumes(containers, names),
        data,
      }
      if (!isDeepStrictEqual(local, previous)) step()
      return desired
    },
    anchorsSettled: anchors.settled,
    onObserved: (next) => {
      observed = next
      health.onObserved()
      extensions.onObserved(next)
      wake.now()
    },
    onPassFailed: health.onPassFailed,
  })

  const policies = createHostPolicies({
    ...options,
    ...engines,
    self,
    table,
    pauses: replicas.pauses,
    view: () => view,
    local: () => local,
    observed: () => observed,
    wake: wake.now,
  })

  const scheduleLoop = async (): Promise<void> => {
    while (!signal.aborted)
      await wake.next(Math.max(1, Math.min(MAX_IDLE_MS, step() - monotonicNow())), signal)
  }
  const wakeOnChange = async (source: { changes(signal: AbortSignal): AsyncIterable<unknown> }) => {
    for await (const _ of source.changes(signal)) wake.now()
  }
  const run = async (): Promise<void> => {
    const watchers = [table, catalog, probes, proxy.names].map(wakeOnChange)
    await Promise.all([
      replicas.run(),
      network.run(),
      guard.run(),
      health.run(),
      extensions.run(),
      wakeOnDockerEvent({
        docker,
        event: 'storage',
        wake: { now: replicas.onStorageChange },
        log,
        signal,
      }),
      scheduleLoop(),
      options.records.share(STATE_TABLE, table, self, signal),
      ...watchers,
    ])
  }
  return {
    table,
    screen: createPeerFilter({
      self,
      table,
      catalog,
      isOutranked: guard.isOutranked,
      isSyncing: () => !table.hasSynced() && (!view || isSyncing(view)),
    }),
    step,
    run,
    policies,
    anchorsSettled: anchors.settled,
    health: health.measurements,
    images: images.api,
    openEngine: engines.open,
    refreshRoutes: network.refreshRoutes,
    requestReplica: replicas.request,
    reserveOneOff: oneOffs.reserve,
  }
}

export type HostScheduling = Awaited<ReturnType<typeof openHostScheduling>>
