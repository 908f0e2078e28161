import { readPeers } from '../../cluster/partition/peers-file.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { openTable, readTableFile } from '../../cluster/store/table-file.ts'
import { createDepartures, type DepartureActions } from '../../host/departures.ts'
import {
  createHostServices,
  type HostServices,
  type OpenedHost,
  type ServicesSession,
} from '../../host/host-services.ts'
import { type IdentityStorage, openHostIdentity } from '../../host/identity/open-identity.ts'
import { createQuarantine } from '../../host/identity/quarantine.ts'
import { removePath } from '../../lib/files.ts'
import { listDamagedFiles } from '../../lib/state-file.ts'
import { monotonicNow } from '../../lib/time.ts'
import { loadKnownPeers } from '../../network/tunnel/known-peers.ts'
import { LABEL } from '../../runtime/labels.ts'
import { readEngineHostId } from '../../runtime/replicas/host-network.ts'
import { openHostStore } from '../../runtime/replicas/host-store.ts'
import { stopHostContainers } from '../../runtime/replicas/stop-host.ts'
import { SCHEDULER_RETENTION } from '../../scheduler/records/retention.ts'
import { keepUsableEntries } from '../../scheduler/records/usable-entries.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { closeSentFiles } from '../migrations/open-sent-files.ts'
import type { BootRecord } from '../node/boot.ts'
import { describeMachine, type LocalEngine } from '../node/local-node.ts'
import {
  CLUSTER_STATE_FILE,
  HOOK_JOURNAL_FILE,
  REPLICA_EXITS_FILE,
  REPLICA_OUTCOMES_FILE,
  SAVED_LOGS_DIR,
  SERVICES_FILE,
  TUNNEL_PEERS_FILE,
} from '../node/paths.ts'
import { type NodeForHost, SYSTEM_CLOCK } from './host-context.ts'
import { openHostScheduling } from './host-scheduling.ts'
import { createServiceNetwork } from './service-network.ts'

export type NodeHostOptions = NodeForHost & {
  engine: LocalEngine | undefined
  departures: DepartureActions
  onChildren(children: readonly TaskStatus[]): void
  /** Aborts when the node stops, and `signal` when its agent does. */
  stop: AbortSignal
  signal: AbortSignal
}

/** They describe the original's replicas. The clone's table may also have records that it wrote as the original. */
const INHERITED_FILES = [
  CLUSTER_STATE_FILE,
  REPLICA_EXITS_FILE,
  REPLICA_OUTCOMES_FILE,
  HOOK_JOURNAL_FILE,
  SAVED_LOGS_DIR,
]

/** Makes this node a host, on its own engine, files and clock. */
export const createNodeHost = (node: NodeHostOptions): HostServices => {
  const { engine, catalog, onChildren, onProblem, log, stop, signal } = node
  const { setDeparted, forceLeave } = node.departures
  return createHostServices({
    open: engine && ((session) => openHost(node, engine, session)),
    catalog,
    clock: SYSTEM_CLOCK,
    followDepartures: createDepartures({ catalog, setDeparted, forceLeave, log }),
    onChildren,
    onFilterChange: node.records.onFilterChange,
    onProblem,
    stop,
    signal,
  })
}

const openHost = async (
  node: NodeForHost,
  engine: LocalEngine,
  session: ServicesSession,
): Promise<OpenedHost | undefined> => {
  const { settings, boot, catalog, probes, proxy, onProblem, log } = node
  const { setTags, fetchRecords } = node.records
  const { docker, inspect } = engine
  const { reopen, onUnavailable, signal } = session
  const joined = await createServiceNetwork({
    settings,
    boot,
    engine,
    proxy,
    onProblem: onUnavailable,
    signal,
  }).open()
  if (!joined) return undefined

  // Only now: until the network is ours, a node that is being replaced still writes the same files.
  const [storage, machine] = await Promise.all([openIdentityFiles(boot), describeMachine(boot)])
  const cluster = { boot, inspect, catalog, probes, setTags, fetchRecords }
  const hasPeer = settings.peers.length > 0 || settings.token !== undefined
  const identity = await openHostIdentity({
    cluster,
    storage,
    engine: {
      readHostId: () => readEngineHostId(docker),
      hasReplicas: async () =>
        (await docker.listContainers({ all: true, labels: [LABEL.replica] })).length > 0,
    },
    machine,
    hasPeer,
    now: monotonicNow,
    onProblem,
    signal,
  })
  if (identity.store.current().standing === 'clone') {
    const quarantine = createQuarantine({
      cluster,
      identity,
      clock: SYSTEM_CLOCK,
      stopContainers: () => stopHostContainers(docker),
      removeInheritedFiles,
      reopen,
      onProblem,
      log,
      signal,
    })
    return { quarantine }
  }
  const identified = { ...session, node, engine, net: joined.net, cluster, identity, hasPeer }
  const { host, loops } = await openHostScheduling(identified)
  return {
    host,
    loops: [() => joined.routesSet, () => closeSentFiles(docker, log, signal), ...loops],
  }
}

const openIdentityFiles = async (boot: BootRecord): Promise<IdentityStorage> => {
  const [store, file] = await Promise.all([
    openHostStore(SERVICES_FILE),
    readTableFile(CLUSTER_STATE_FILE, keepUsableEntries),
  ])
  return {
    store,
    file,
    openTable: (self) => openTable(file, self, { retention: SCHEDULER_RETENTION }),
    hasDamagedFiles: async () =>
      (await listDamagedFiles(STATE_DIR)).some(
        ({ path }) => path === SERVICES_FILE || path === CLUSTER_STATE_FILE,
      ),
    remembersPeers: async () =>
      Object.keys(await loadKnownPeers(TUNNEL_PEERS_FILE)).length > 0 ||
      (boot.reach === 'hosts' && (await readPeers()).some(({ addr }) => addr !== boot.serf_ip)),
  }
}

const removeInheritedFiles = async (): Promise<void> => {
  for (const path of INHERITED_FILES) await removePath(path)
}
