import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { ProbeResults } from '../../cluster/rpc/prober.ts'
import { openTable } from '../../cluster/store/table-file.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { monotonicNow } from '../../lib/time.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import { engineDownUntil } from '../../runtime/replicas/engine-downtime.ts'
import { openHostStore } from '../../runtime/replicas/host-store.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import {
  observePublishedPorts,
  withPortPublishers,
} from '../../runtime/replicas/published-ports.ts'
import { REPLICA_NETWORK } from '../../runtime/replicas/replica-container.ts'
import { toReplicaReports } from '../../runtime/replicas/replica-report.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import { superviseReplicas } from '../../runtime/replicas/supervise-replicas.ts'
import { localAssignments } from '../../scheduler/assignments.ts'
import type { LocalReplicas } from '../../scheduler/claims.ts'
import { findRemoteBackends } from '../../scheduler/remote-backends.ts'
import { createScheduler } from '../../scheduler/scheduler.ts'
import {
  failUnfinishedServices,
  type ServiceView,
  toServiceViews,
} from '../../scheduler/service-view.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { Settings } from '../../spec/types.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { NodeProxy } from '../network/proxy.ts'
import { readUsedAddresses } from '../network/proxy-service.ts'
import type { BootRecord } from '../node/boot.ts'
import { defaultLogConfig, type LocalEngine } from '../node/local-node.ts'
import { CLUSTER_STATE_FILE, REPLICA_EXITS_FILE, SERVICES_FILE } from '../node/paths.ts'
import { createHostEngines } from './host-engines.ts'
import {
  localContainers,
  observeMembers,
  portFacts,
  readStaticFacts,
  STATE_TABLE,
} from './host-facts.ts'
import { createHostNames } from './host-names.ts'
import type { SharedTables } from './shared-tables.ts'

export type HostSchedulingOptions = {
  settings: Pick<Settings, 'drain' | 'peers' | 'token'>
  boot: BootRecord
  engine: LocalEngine
  net: HostSubnet
  catalog: Catalog
  probes: ProbeResults
  channel: Pick<PeerChannel, 'tunnel'>
  records: Pick<SharedTables, 'share' | 'silence'>
  /** Where the names of other nodes lead, and who carries connections to services. */
  forward: Pick<NodeProxy, 'names' | 'serveServices'>
  onView(view: ClusterView, services: readonly ServiceView[]): void
  log: Logger
  signal: AbortSignal
}

const LOOK_MS = 60_000

/** Connects the records, the rule of placement, the containers of this host and their names. */
export const openHostScheduling = async (options: HostSchedulingOptions) => {
  const { settings, boot, engine, net, catalog, probes, forward, log, signal } = options
  const { docker, inspect, socketPath } = engine
  const store = await openHostStore(SERVICES_FILE)
  // The network outlives a node without a volume, and no cloned machine has it.
  const self = store.current().id ?? (await docker.inspectNetwork(REPLICA_NETWORK)).Id.slice(0, 12)
  const [table, fixed] = await Promise.all([
    openTable(CLUSTER_STATE_FILE, self),
    readStaticFacts(docker, boot),
    store.change({ id: self }),
  ])
  const hasPeer = settings.peers.length > 0 || settings.token !== undefined
  const decide = createScheduler({ self, table, hasPeer })
  const engines = createHostEngines({ ...options, socketPath })
  const onError = (error: unknown) =>
    log.warn({ error: describeError(error) }, 'could not save the names of services')
  const names = createHostNames({ net, store, forward, onError })
  const wake = createWaker()
  let found: { containers: LocalReplicas['containers']; data: readonly string[] } | undefined
  let sight: ObservedReplicas | undefined
  let view: ClusterView | undefined
  let projects: HostAssignments = {}

  /** Decides anew; gives the time at which that is needed again. */
  const step = (): number => {
    if (!found) return Number.POSITIVE_INFINITY
    const { members } = catalog.snapshot()
    const ports = portFacts(observePublishedPorts(projects, sight))
    const decided = decide({
      facts: { ...fixed, data: found.data, fetching: sight?.fetching ?? [], ports },
      local: { containers: found.containers, copies: sight && toReplicaReports(sight) },
      members: observeMembers(members, probes),
      now: monotonicNow(),
      clock: Date.now(),
    })
    view = decided.view
    const share = localAssignments(view)
    const addresses = new Map(
      members.flatMap(({ id, addr, refused }) => (refused ? [] : [[id, addr] as const])),
    )
    names.lead(share, sight, findRemoteBackends(view, addresses))
    const next = withPortPublishers(share, {
      image: inspect.Config.Image,
      addressOf: names.addressOf,
    })
    if (!isDeepStrictEqual(next, projects)) replicas.wake()
    projects = next
    const services = toServiceViews(view, observePublishedPorts(projects, sight))
    const silence = options.records.silence(STATE_TABLE)
    if (sight) options.onView(view, silence ? failUnfinishedServices(services, silence) : services)
    return decided.wakeAt
  }

  const replicas = superviseReplicas({
    docker,
    own: inspect,
    dns: net.node,
    gateway: net.gateway,
    log,
    signal,
    drainMs: settings.drain,
    endsFile: REPLICA_EXITS_FILE,
    answers: canConnectTcp,
    usedAddresses: readUsedAddresses,
    engineDownUntil: engineDownUntil(inspect),
    logConfig: () => defaultLogConfig(inspect),
    others: () => (view ? engines.others(view) : []),
    projects: (containers, data) => {
      const before = found
      found = { containers: localContainers(containers), data }
      if (!isDeepStrictEqual(found, before)) step()
      return projects
    },
    onObserved: (next) => {
      sight = next
      wake.now()
    },
  })

  const repeat = async (): Promise<void> => {
    while (!signal.aborted)
      await wake.next(Math.max(1, Math.min(LOOK_MS, step() - monotonicNow())), signal)
  }
  const follow = async (source: { changes(signal: AbortSignal): AsyncIterable<unknown> }) => {
    for await (const _ of source.changes(signal)) wake.now()
  }
  const run = async (): Promise<void> => {
    const following = [table, catalog, probes, forward.names].map(follow)
    await Promise.all([
      replicas.run(),
      wakeOnDockerEvent({
        docker,
        event: 'volume',
        wake: { now: replicas.onVolumeChange },
        log,
        signal,
      }),
      repeat(),
      options.records.share(STATE_TABLE, table, self, signal),
      ...following,
    ])
  }
  return { table, step, run, openEngine: engines.open }
}

export type HostScheduling = Awaited<ReturnType<typeof openHostScheduling>>
