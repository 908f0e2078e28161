// Makes the parts of a real host, and connects them to its pass.

import { getHostId } from '../../cluster/catalog/host-id.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { logLines } from '../../drivers/docker/log-lines.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createHostAnchors } from '../../host/host-anchors.ts'
import {
  readStaticFacts,
  toLocalContainers,
  toLocalVolumes,
  toSavedReports,
} from '../../host/host-facts.ts'
import type { HostPass, HostPassParts } from '../../host/host-pass.ts'
import { createHostPass } from '../../host/host-pass.ts'
import type { HostState } from '../../host/host-state.ts'
import { createIdentityGuard } from '../../host/identity/identity-guard.ts'
import { createPeerFilter } from '../../host/peer-filter.ts'
import type { HostPolicies } from '../../host/policies/host-policies.ts'
import { createHostPolicies } from '../../host/policies/host-policies.ts'
import type { PolicyContext } from '../../host/policies/policy-context.ts'
import { createRemovalWatcher } from '../../host/removal-watcher.ts'
import { createRunLogSaver } from '../../host/run-log-saver.ts'
import type { RunningHost } from '../../host/running-host.ts'
import { createWaker, runOnEachChange } from '../../lib/async.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { monotonicNow } from '../../lib/time.ts'
import { keepLogs } from '../../runtime/logs/keep-logs.ts'
import { defaultLogConfig } from '../../runtime/replicas/log-config.ts'
import { superviseReplicas } from '../../runtime/replicas/supervise-replicas.ts'
import type { OwnPauses } from '../../runtime/volumes/copies/own-pauses.ts'
import { findHostPath } from '../../runtime/volumes/shareable-mounts.ts'
import { createStateDecoder } from '../../scheduler/records/state-reader.ts'
import { findContainerRelease } from '../../scheduler/releases/container-release.ts'
import { createScheduler } from '../../scheduler/scheduler.ts'
import { isSyncing } from '../../scheduler/view.ts'
import { PROXY_SERVICE } from '../../spec/ingress/system-project.ts'
import { deliverFile } from '../events/template-delivery.ts'
import { readUsedAddresses } from '../network/proxy-service.ts'
import { findProxyPort } from '../node/boot.ts'
import { REPLICA_FILES, SAVED_LOGS_DIR } from '../node/paths.ts'
import { followDamageWarnings } from '../node/state-files.ts'
import { ACME_POLICIES } from './certificates/acme-policies.ts'
import type { HostContext, IdentifiedHost } from './host-context.ts'
import { SYSTEM_CLOCK } from './host-context.ts'
import { createHostEngines } from './host-engines.ts'
import { openHostHealth } from './host-health.ts'
import { openHostImages } from './images/host-images.ts'
import { openHostNetwork } from './network/open-network.ts'
import { prepareForLoad } from './prepare-for-load.ts'
import { createHostExtensions } from './projects/host-extensions.ts'

/** A pass runs at least this often, even if nothing changes. */
const MAX_IDLE_MS = 60_000

/** Nothing is scheduled until the caller runs the loops. */
export const openHostScheduling = async (identified: IdentifiedHost) => {
  const { node, signal } = identified
  const { self, table } = identified.identity
  const { catalog, probes, proxy, records, log } = node
  const waker = createWaker()
  const state: HostState = {}
  const context: HostContext = {
    ...identified,
    ...prepareForLoad(identified),
    saved: createStateDecoder()(table.records()),
    state,
    wake: waker.now,
    wakeReplicas: () => replicas.wake(),
  }
  const { docker } = context.engine
  const parts = await openHostParts(context)
  const { network, guard, health } = parts
  const replicas = connectReplicas(
    context,
    parts,
    (local) => pass.assignmentsFor(local),
    () => policies.ingress(),
  )
  const policies: HostPolicies = connectPolicies(context, parts, replicas.pauses)
  const pass: HostPass = connectPass(context, { ...parts, replicas }, policies)

  const runPasses = async (): Promise<void> => {
    while (!signal.aborted)
      await waker.next(Math.max(1, Math.min(MAX_IDLE_MS, pass.step() - monotonicNow())), signal)
  }
  const onStorageChange = { now: replicas.onStorageChange }
  const loops = [
    ...[table, catalog, probes, proxy.names].map(
      (source) => () => runOnEachChange(source.changes(signal), waker.now),
    ),
    replicas.run,
    ...network.loops,
    guard.run,
    ...health.loops,
    parts.extensions.run,
    () => wakeOnDockerEvent({ docker, event: 'storage', wake: onStorageChange, log, signal }),
    runPasses,
    () => records.share(STATE_TABLE, table, self, signal),
  ]
  const host: RunningHost = {
    table,
    peerFilter: createPeerFilter({
      self,
      table,
      catalog,
      isOutranked: guard.isOutranked,
      isSyncing: () => !table.hasSynced() && (!state.view || isSyncing(state.view)),
    }),
    policies,
    images: parts.images.api,
    previousLogs: parts.logs.open,
    step: pass.step,
    anchorsSettled: parts.anchors.settled,
    isTunnelPending: () => {
      const alive = node.catalog.snapshot().members.filter(({ status }) => status === 'alive')
      return network.isTunnelPending(alive.flatMap((member) => getHostId(member) ?? []))
    },
    health: health.measurements,
    openEngine: parts.engines.open,
    refreshRoutes: network.refreshRoutes,
    requestReplica: replicas.request,
    stopMember: async (key, stop) =>
      (await import('../../host/stop-member.ts')).stopMember(key, stop, {
        state,
        step: pass.step,
        now: monotonicNow,
        signal,
      }),
    reserveOneOff: async (view, request) => {
      const { readAhead, beforeStart } = network.nameServers
      const reserve = () => network.oneOffs.reserve(view, request)
      const reservation = await readAhead(reserve, ({ id }) => id)
      await beforeStart(reservation.id)
      return reservation
    },
  }
  return { host, loops }
}

const openHostParts = async (context: HostContext) => {
  const { cluster, identity, reopen, wake: onChange, signal } = context
  const { settings, boot, catalog, channel, onProblem, log } = context.node
  const { docker, inspect, socketPath } = context.engine
  const { table } = identity
  const staticFacts = await readStaticFacts(docker, boot.id, findProxyPort(boot, settings))
  const engines = createHostEngines({ socketPath, catalog, channel, signal })
  const { remoteEngines } = engines
  const images = await openHostImages({ docker, table, catalog, channel, remoteEngines, log })
  const guard = createIdentityGuard({
    cluster,
    identity,
    followDamageWarnings,
    onChange,
    reopen,
    onProblem,
    signal,
  })
  const network = await openHostNetwork(context)
  const extensions = createHostExtensions(context)
  const image = inspect.Image
  const anchors = createHostAnchors({ docker, image, now: monotonicNow, onChange, onProblem })
  const health = await openHostHealth(context, network.routing)
  const logs = keepLogs({
    docker,
    folder: SAVED_LOGS_DIR,
    releaseOf: (key, specHash, createdAt) => {
      const state = context.state.view?.state ?? context.saved
      return findContainerRelease(state, { host: identity.self, key, specHash, createdAt })
    },
    observed: () => context.state.observed,
    log,
    signal,
  })
  return { staticFacts, engines, images, guard, network, extensions, anchors, health, logs }
}

type HostParts = Awaited<ReturnType<typeof openHostParts>>

const connectReplicas = (
  { node, engine: { inspect }, net, identity, saved, state, wake, signal }: HostContext,
  { network, images, extensions, anchors, health, logs }: HostParts,
  assignmentsFor: HostPass['assignmentsFor'],
  ingress: HostPolicies['ingress'],
) =>
  superviseReplicas({
    docker: logs.savingOn(network.nameServers.docker),
    node: inspect,
    dns: net.node,
    gateway: net.gateway,
    log: node.log,
    signal,
    drainMs: node.settings.drain,
    ...REPLICA_FILES,
    isAgentRestart: node.isAgentRestart,
    savedReports: toSavedReports(saved.hosts.get(identity.self)),
    canConnect: canConnectTcp,
    usedAddresses: readUsedAddresses,
    routing: network.routing,
    extraEndpoints: network.oneOffs.endpoints,
    waitForPorts: network.waitForPorts,
    logConfig: () => defaultLogConfig(inspect),
    fetching: images.fetching,
    renderFiles: async (replica) =>
      toServiceKey(replica.project, replica.service) === PROXY_SERVICE
        ? (await ingress()).startFiles()
        : extensions.renderFiles(replica),
    assignments: (containers, { data, names }) => {
      images.onContainers(containers.map(({ id }) => id))
      const volumes = toLocalVolumes(containers, names)
      return assignmentsFor({ containers: toLocalContainers(containers), volumes, data })
    },
    anchorsSettled: anchors.settled,
    onObserved: (observed) => {
      state.observed = observed
      health.onObserved()
      extensions.onObserved(observed)
      wake()
    },
    onPassFailed: health.onPassFailed,
  })

const connectPolicies = (
  context: HostContext,
  { engines, logs, network }: HostParts,
  pauses: OwnPauses,
) => {
  const { identity, state, problems, wake, signal } = context
  const { boot, catalog, channel, log } = context.node
  const { docker, inspect, socketPath } = context.engine
  const socket = findHostPath(socketPath, inspect.Mounts) ?? socketPath
  const policyContext: PolicyContext = {
    self: identity.self,
    table: identity.table,
    cluster: boot.cluster,
    secret: context.node.secret,
    engine: { docker: logs.savingOn(docker), image: inspect.Image, socket },
    readLogLines: (id, options) => logLines(docker.logs(id, options)),
    catalog,
    channel,
    sendAlert: async (...request) => (await import('./send-alert.ts')).sendAlert(...request),
    remoteEngines: engines.remoteEngines,
    deliverFile: (container, file) => deliverFile(container, file, { docker, log, signal }),
    ingressExports: network.ingressExports,
    pauses,
    state,
    now: monotonicNow,
    problems,
    wake,
    log,
    signal,
  }
  return createHostPolicies(policyContext, ACME_POLICIES)
}

const connectPass = (
  context: HostContext,
  parts: HostParts & Pick<HostPassParts, 'replicas'>,
  policies: HostPolicies,
): HostPass => {
  const { state, hasPeer, reopen, onView, wake, signal } = context
  const { catalog, probes, records, leave, onProblem, log } = context.node
  const { self, table, store, isNew } = context.identity
  const { staticFacts, guard, health, images, anchors, extensions, network } = parts
  return createHostPass(state, {
    schedule: createScheduler({ self, table, hasPeer }),
    clock: SYSTEM_CLOCK,
    nodeImage: context.engine.inspect.Image,
    members: () => catalog.snapshot().members,
    probes,
    facts: () => ({ ...staticFacts, ...guard.facts(), ...extensions.facts() }),
    assessHealth: health.assess,
    watchRemoval: createRemovalWatcher({ isNew, store, leave, reopen, onProblem, log }),
    isRunLogSaved: createRunLogSaver({ table, wake, log, signal }),
    syncProblem: () => records.syncProblem(STATE_TABLE),
    images,
    anchors,
    legacy: network.legacy,
    extensions,
    network,
    replicas: parts.replicas,
    onView,
    policies,
  })
}
