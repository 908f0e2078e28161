import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../catalog/catalog.ts'
import type { Settings } from '../config/types.ts'
import { createWaker } from '../lib/deferred.ts'
import { describeError } from '../lib/errors.ts'
import { canConnectTcp } from '../lib/host-port.ts'
import type { Logger } from '../lib/log.ts'
import { monotonicNow } from '../lib/wait.ts'
import type { ProbeResults } from '../peer/probes.ts'
import { createScheduler } from '../placement/decider.ts'
import { findRemoteBackends } from '../placement/elsewhere.ts'
import type { LocalReplicas } from '../placement/own-claims.ts'
import { localAssignments } from '../placement/own-share.ts'
import { failUnfinishedServices, type ServiceView, toServiceViews } from '../placement/shown.ts'
import type { ClusterView } from '../placement/view.ts'
import { wakeOnDockerEvent } from '../reach/ring-on.ts'
import { openTable } from '../records/table-file.ts'
import type { HostSubnet } from '../replicas/addresses.ts'
import { toReplicaReports } from '../replicas/copies.ts'
import { engineDownUntil } from '../replicas/engine-down.ts'
import { observePublishedPorts, withPortPublishers } from '../replicas/open-ports.ts'
import { REPLICA_NETWORK } from '../replicas/replica-container.ts'
import type { HostAssignments } from '../replicas/share.ts'
import type { ObservedReplicas } from '../replicas/sight.ts'
import { openHostStore } from '../replicas/store.ts'
import { superviseReplicas } from '../replicas/supervise-replicas.ts'
import type { BootRecord } from './boot.ts'
import { readUsedAddresses } from './forward-service.ts'
import { createHostEngines } from './host-engines.ts'
import {
  localContainers,
  observeMembers,
  portFacts,
  readStaticFacts,
  STATE_TABLE,
} from './host-facts.ts'
import { createHostNames } from './host-names.ts'
import type { NodeProxy } from './node-forward.ts'
import type { SharedTables } from './node-records.ts'
import { defaultLogConfig, type LocalEngine } from './own-node.ts'
import { CLUSTER_STATE_FILE, REPLICA_EXITS_FILE, SERVICES_FILE } from './paths.ts'
import type { PeerChannel } from './peer-channel.ts'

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
