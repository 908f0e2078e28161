// Wires the agent together. It creates every component, connects them by callbacks, and runs them
// until the node or only its agent stops. The rules themselves live in the other top-level folders.
// Components refer to each other in cycles, so many callbacks use a constant that is defined later.

import { createCatalog } from '../cluster/catalog/catalog.ts'
import type { NodeAdvertisement } from '../cluster/catalog/tags.ts'
import { readPeers, savePeers } from '../cluster/partition/peers-file.ts'
import type { PeerTimeListener } from '../cluster/rpc/probe.ts'
import { waitForHelpers } from '../drivers/docker/helper-container.ts'
import { answerBuiltinQuery } from '../events/bus/queries/builtin-queries.ts'
import { deferred } from '../lib/async.ts'
import type { Logger } from '../lib/log.ts'
import { untilAborted } from '../lib/time.ts'
import { createChildControl } from '../runtime/children/child-control.ts'
import type { Settings } from '../spec/types.ts'
import { openComposeCatalog } from './catalog/compose-catalog.ts'
import { openRoleDetails } from './catalog/node-role-details.ts'
import { createNodeClock } from './cluster/clock.ts'
import { openEngineNodes } from './cluster/engine-nodes.ts'
import { createMembership } from './cluster/membership.ts'
import { createNodePartition } from './cluster/partition.ts'
import { createPeerChannel } from './cluster/peer-channel.ts'
import type { PeerScreen } from './cluster/screen-table.ts'
import { createNodeTrust, type NodeTrust } from './cluster/secret/trust.ts'
import { createSharedTables } from './cluster/shared-tables.ts'
import { createComponents } from './components.ts'
import { createAgentEvents } from './events/events.ts'
import { createNodeHandlers } from './events/handlers.ts'
import { createNodeTemplates } from './events/templates.ts'
import type { SharedSettings } from './host/settings/saved-settings.ts'
import { keepRunning } from './keep-running.ts'
import { startNodeDns } from './network/dns.ts'
import { createNodeProxy } from './network/proxy.ts'
import { createNodeReachability } from './network/reachability.ts'
import { describeLocalNode } from './node/local-node.ts'
import { BODIES_DIR, EVENTS_FILE } from './node/paths.ts'
import { openNode } from './open-node.ts'
import { createNodeRole } from './role/role.ts'
import { startChildSupervision } from './runtime/child-supervision.ts'
import { createNodeChildren } from './runtime/node-children.ts'
import { openNodeServices } from './runtime/node-services.ts'
import { createSerfLog } from './serf/serf-log.ts'
import { stopNode } from './stop-node.ts'

const SERF_DOWN = 'serf is not running: the list of members may be out of date'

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
  const common = { settings, boot, engine, catalog, onProblem: status.setWarning, log, signal }
  const onTime: PeerTimeListener = (id, time) => clock.recordPeerTime(id, time)
  const channel = createPeerChannel({ ...common, onTime, onRetired: (at) => trust.onRetired(at) })
  const proxy = createNodeProxy(common)
  const compose = await openComposeCatalog({ ...common, channel, proxy })
  const roleDetails = await openRoleDetails({ ...common, channel, localNode })
  const engineNodes = openEngineNodes(engine, { boot, catalog, log })
  const up = deferred()
  const childControl = createChildControl({
    docker: engine?.docker,
    owner: engine?.inspect.Id,
    children: settings.children,
    findReplicaContainer: (child) => children.findReplicaContainer(child),
  })
  const handlers = await createNodeHandlers({
    ...common,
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
    ...common,
    isAgentRestart,
    localNode,
    path: EVENTS_FILE,
    bodies: BODIES_DIR,
    session: () => membership.session,
    handlers,
    channel,
  })
  // At debug level, Serf prints everything itself.
  const logSerfLine = settings.log_level === 'debug' ? undefined : createSerfLog(log)
  const remembered = await readPeers()
  const partition = createNodePartition({
    self: boot.id,
    isAgentRestart,
    remembered,
    catalog,
    probe: channel.probe,
    history: () => events.history.since(0),
    emit: events.split,
    onChange: (current) => status.set({ partition: current }),
    onAnswer: () => membership.joinNow(),
    save: savePeers,
    log,
    signal,
  })
  const membership = createMembership({
    ...common,
    engineNodes,
    advertisement: localNode.advertisement,
    isAgentRestart,
    remembered: isAgentRestart ? remembered.length : 0,
    partition,
    onSecret: async (secret) => {
      releasePorts()
      await trust.useSecret(secret)
      const clockSynced = clock.syncWithSeeds(membership.seeds())
      // After an agent restart, Serf is already running and its events must not wait for a dead seed.
      if (!isAgentRestart) await clockSynced
    },
    onWaiting: (message) => {
      log.warn({}, message)
      status.setWarning('secret', message)
      status.set({ phase: 'waiting' })
    },
    onUp: () => {
      for (const topic of ['secret', 'serf']) status.setWarning(topic, undefined)
      status.set({ phase: role.isDrained() ? 'drained' : 'up' })
      up.resolve()
      events.onSerfUp()
    },
    onDown: () => status.setWarning('serf', SERF_DOWN),
    onPeerProblem: (peer, problem) => status.setWarning(`peer ${peer}`, problem),
    onPortsProblem: (problem) => status.setWarning('ports', problem),
    onSerfLine: (line, isOld) => {
      logSerfLine?.(line)
      // A replayed line was counted and logged before, and its problem may be long resolved.
      if (isOld) return
      trust.onSerfLine(line)
      partition.onSerfLine(line)
      reachability.onSerfLine(line)
    },
    answer: (name, payload) => answerBuiltinQuery(name, payload, localNode.answer()),
    onMessage: (message) => reachability.handleMessage(message) || events.message(message),
  })

  let wakeChildren = (): void => {}
  const reachability = createNodeReachability({
    ...common,
    session: () => membership.session,
    onPublished: () => wakeChildren(),
    restart: options.restart,
  })
  const republish = (advertisement: NodeAdvertisement): Promise<void> => {
    status.setAdvertised(advertisement)
    return membership.republish(advertisement)
  }
  const role = createNodeRole({
    ...common,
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
  const clock = createNodeClock({
    ...common,
    probe: channel.probe,
    getClient: channel.getClient,
    onTimestamp: (timestamp) => void republish(localNode.update({ timestamp })),
    onProblem: (problem) => status.setWarning('clock', problem),
  })
  const self = describeLocalNode(settings, boot, engine)
  const dns = startNodeDns({ ...common, isAgentRestart, compose: compose.dnsRecords, self })

  const records = await createSharedTables({
    ...common,
    channel,
    screen: (): PeerScreen => services.screen(),
    onTables: (tables) => void republish(localNode.update({ tables })),
  })
  const trust: NodeTrust = createNodeTrust({
    ...node,
    ...common,
    membership,
    partition,
    channel,
    proxy,
    records,
    engineNodes,
    republish,
    onClockReset: events.history.resetClock,
  })
  const templates = await createNodeTemplates({ ...common, ...compose, proxy, kv: records.kv })
  const children = createNodeChildren({ ...node, settings, events, role, proxy, membership, stop })
  const services = await openNodeServices({
    ...common,
    proxy,
    channel,
    records,
    ...compose,
    isAgentRestart,
    kv: records.kv,
    shared: options.shared,
    restart: options.restart,
    assignHandlers: handlers.assign,
    probes: partition.probes,
    stop,
    onChildren: children.setReplicas,
    leave: membership.leave,
    departures: { setDeparted: partition.setDeparted, forceLeave: membership.forceLeave },
  })
  const components = createComponents({
    ...common,
    ...compose,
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
    up: up.promise,
  })
  const running = Object.entries(components).map(([name, run]) =>
    keepRunning(name, run, { log, signal }),
  )

  // Start DNS first, because children with an older libc read resolv.conf only once.
  await dns.firstAttempt
  const supervision = await startChildSupervision({
    ...common,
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
  }
  await status.flushed()
  if (signal.aborted) await Promise.all(running)
  await waitForHelpers()
}
