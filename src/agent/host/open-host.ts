import type { DepartureActions } from '../../host/departures.ts'
import { createDepartures } from '../../host/departures.ts'
import type { HostServices, OpenedHost, ServicesSession } from '../../host/host-services.ts'
import { createHostServices } from '../../host/host-services.ts'
import { openHostIdentity } from '../../host/identity/open-identity.ts'
import { createQuarantine } from '../../host/identity/quarantine.ts'
import { monotonicNow } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { readEngineHostId } from '../../runtime/replicas/host-network.ts'
import { stopHostContainers } from '../../runtime/replicas/stop-host.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import { closeSentFiles } from '../migrations/open-sent-files.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { describeMachine } from '../node/local-node.ts'
import type { NodeForHost } from './host-context.ts'
import { SYSTEM_CLOCK } from './host-context.ts'
import { openHostScheduling } from './host-scheduling.ts'
import { openIdentityFiles, removeInheritedFiles } from './identity-files.ts'
import { createServiceNetwork } from './service-network.ts'

export type NodeHostOptions = NodeForHost & {
  engine: LocalEngine | undefined
  departures: DepartureActions
  onChildren(children: readonly TaskStatus[]): void
  /** Aborts when the node stops, and `signal` when its agent does. */
  stop: AbortSignal
  signal: AbortSignal
}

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
