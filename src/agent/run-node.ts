// Wires the agent together. It creates every component, connects them by callbacks, and runs them
// until the node or only its agent stops. The rules themselves live in the other top-level folders.
// Components refer to each other in cycles, so many callbacks use a constant that is defined later.

import { createCatalog } from '../cluster/catalog/catalog.ts'
import type { PeerTimeListener } from '../cluster/rpc/probe.ts'
import { waitForHelpers } from '../drivers/docker/helpers/node-helper.ts'
import type { Logger } from '../lib/log.ts'
import { untilAborted } from '../lib/time.ts'
import { createChildControl } from '../runtime/children/child-control.ts'
import type { SharedSettings } from '../spec/settings/host-settings.ts'
import type { Settings } from '../spec/types.ts'
import { openComposeCatalog } from './catalog/compose-catalog.ts'
import { openRoleDetails } from './catalog/node-role-details.ts'
import { createPeerChannel } from './cluster/peer-channel.ts'
import { createComponents } from './components.ts'
import { createAgentEvents } from './events/events.ts'
import { createNodeHandlers } from './events/handlers.ts'
import { createNodeTemplates } from './events/templates.ts'
import { keepRunning } from './keep-running.ts'
import { startNodeDns } from './network/dns.ts'
import { createNodeProxy } from './network/proxy.ts'
import { describeLocalNode } from './node/local-node.ts'
import { BODIES_DIR, EVENTS_FILE } from './node/paths.ts'
import { openNode } from './open-node.ts'
import { createNodeRole } from './role/role.ts'
import { startChildSupervision } from './runtime/child-supervision.ts'
import { createNodeChildren } from './runtime/node-children.ts'
import { openNodeServices } from './runtime/node-services.ts'
import { stopNode } from './stop-node.ts'
import { type ClusterParts, openClusterParts } from './wiring/cluster-parts.ts'
import type { NodeContext } from './wiring/node-context.ts'

type RunNodeOptions = {
  settings: Settings
  shared: SharedSettings
  warnings: readonly string[]
  /** Files in the node that no child may see. */
  privatePaths: readonly string[]
  log: Logger
  /** Stops the agent, and leaves Serf and the children running. */
  signal: AbortSignal
  /** Stops the node: hides its service and stops its children. */
  stop: AbortSignal
  /** Aborts `signal`, so that the agent exits and its supervisor restarts it. */
  restart(): void
}

/** Resolves when the node, or only its agent, has stopped. */
export const runNode = async (options: RunNodeOptions): Promise<void> => {
  const { settings, log, signal, stop } = options
  const node = await openNode({
    settings,
    warnings: options.warnings,
    log,
    signal: AbortSignal.any([signal, stop]),
  })
  const { engine, boot, isAgentRestart, localNode, status, releasePorts } = node
  const catalog = createCatalog({ self: boot.id })
  const context: NodeContext = {
    settings,
    boot,
    engine,
    catalog,
    onProblem: status.setWarning,
    log,
    signal,
  }
  const onTime: PeerTimeListener = (id, time) => clock.recordPeerTime(id, time)
  const channel = createPeerChannel({ ...context, onTime, onRetired: (at) => trust.onRetired(at) })
  const proxy = createNodeProxy(context)
  const compose = await openComposeCatalog({ ...context, channel, proxy })
  const roleDetails = await openRoleDetails({ ...context, channel, localNode })
  const childControl = createChildControl({
    docker: engine?.docker,
    owner: engine?.inspect.Id,
    children: settings.children,
    findReplicaContainer: (child) => children.findReplicaContainer(child),
    controlReplica: (request): Promise<boolean> => services.controlChild(request),
  })
  const handlers = await createNodeHandlers({
    ...context,
    localNode,
    socketPath: engine?.socketPath,
    client: {
      raise: (...args) => events.raise(...args),
      ask: (...args) => events.ask(...args),
      snapshot: catalog.snapshot,
      replicas: compose.listReplicas,
      children: () => status.current().children,
      restartChild: childControl.restart,
      lead: () => role.lead.take(),
    },
    isReplicaOf: (project, child) => services.isReplicaOf(project, child),
    onHandled: (id, result) => events.onHandled(id, result),
    status,
  })
  const events = createAgentEvents({
    ...context,
    isAgentRestart,
    localNode,
    path: EVENTS_FILE,
    bodies: BODIES_DIR,
    session: () => membership.session,
    handlers,
    channel,
  })
  let wakeChildren = (): void => {}
  const cluster: ClusterParts = await openClusterParts(context, {
    isAgentRestart,
    localNode,
    status,
    releasePorts,
    channel,
    proxy,
    events,
    isDrained: () => role.isDrained(),
    peerFilter: () => services.peerFilter(),
    onPublished: () => wakeChildren(),
    restart: options.restart,
  })
  const { membership, partition, reachability, clock, trust, records, remembered, republish } =
    cluster
  const role = createNodeRole({
    ...context,
    localNode,
    remembered,
    status,
    republish,
    raise: events.raise,
    history: () => events.history.since(0),
    childControl,
    savedRole: node.savedRole,
    onChange: () => wakeChildren(),
  })
  const self = describeLocalNode(settings, boot, engine)
  const dns = startNodeDns({ ...context, isAgentRestart, compose: compose.dnsRecords, self })

  const templates = await createNodeTemplates({
    ...context,
    replicas: compose.replicas,
    serviceNames: compose.serviceNames,
    proxy,
    kv: records.kv,
  })
  const children = createNodeChildren({
    settings,
    status,
    localNode,
    events,
    role,
    proxy,
    membership,
    stop,
  })
  const services = await openNodeServices({
    ...context,
    proxy,
    channel,
    records,
    replicas: compose.replicas,
    apiCallers: compose.apiCallers,
    isAgentRestart,
    kv: records.kv,
    secret: trust.identifySecret,
    shared: options.shared,
    restart: options.restart,
    assignHandlers: handlers.assign,
    publishEvent: events.publishServiceEvent,
    probes: partition.probes,
    suspicions: partition.suspicions,
    stop,
    onChildren: children.setReplicas,
    leave: membership.leave,
    departures: { setDeparted: partition.setDeparted, forceLeave: membership.forceLeave },
  })
  const components = createComponents({
    ...context,
    replicas: compose.replicas,
    serviceNames: compose.serviceNames,
    dependencies: compose.dependencies,
    apiCallers: compose.apiCallers,
    isAgentRestart,
    roleDetails,
    childControl,
    membership,
    reachability,
    partition,
    channel,
    clock,
    trust,
    events,
    handlers,
    dns,
    proxy,
    role,
    templates,
    services,
    records,
    status,
    up: cluster.up,
  })
  const running = Object.entries(components).map(([name, run]) =>
    keepRunning(name, run, { log, signal }),
  )

  // Start DNS first, because children with an older libc read resolv.conf only once.
  await dns.firstAttempt
  const supervision = await startChildSupervision({
    ...context,
    privatePaths: options.privatePaths,
    dependencies: compose.dependencies,
    templateFiles: templates.filesOf,
    startBlocker: role.startBlocker,
    isDrained: role.isDrained,
    relayed: reachability.published,
    onChange: children.update,
  })

  wakeChildren = supervision.wake

  // A bug in child supervision crashes the agent, and s6 then restarts it.
  const crash = supervision.done.then(() => untilAborted(signal))
  await Promise.race([untilAborted(AbortSignal.any([signal, stop])), crash])
  if (stop.aborted) {
    const drainMs = role.drainMs()
    await stopNode({ events, handlers, membership, localNode, status, supervision, drainMs, log })
    await services.untilStopped()
  }
  await status.flushed()
  if (signal.aborted) await Promise.all(running)
  await waitForHelpers()
}
