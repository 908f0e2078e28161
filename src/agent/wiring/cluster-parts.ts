import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import type { NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import { readPeers, savePeers } from '../../cluster/partition/peers-file.ts'
import type { PeerFilter } from '../../cluster/store/filter-table.ts'
import { answerBuiltinQuery } from '../../events/bus/queries/builtin-queries.ts'
import { deferred } from '../../lib/async.ts'
import { createNodeClock } from '../cluster/clock.ts'
import { openEngineNodes } from '../cluster/engine-nodes.ts'
import { createMembership } from '../cluster/membership.ts'
import { createNodePartition } from '../cluster/partition.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import { createNodeTrust, type NodeTrust } from '../cluster/secret/trust.ts'
import { createSharedTables } from '../cluster/shared-tables.ts'
import type { AgentEvents } from '../events/events.ts'
import type { NodeProxy } from '../network/proxy.ts'
import { createNodeReachability } from '../network/reachability.ts'
import type { StatusFile } from '../node/status.ts'
import { createSerfLog } from '../serf/serf-log.ts'
import type { NodeContext } from './node-context.ts'

const SERF_DOWN = 'serf is not running: the list of members may be out of date'

type ClusterPartsOptions = {
  isAgentRestart: boolean
  localNode: LocalNodeState
  status: StatusFile
  /** Frees the ports that were reserved for Serf and the peer channel. */
  releasePorts(): void
  channel: PeerChannel
  proxy: Pick<NodeProxy, 'useSecret'>
  events: AgentEvents
  isDrained(): boolean
  peerFilter(): PeerFilter
  /** The ports that the relay publishes have changed. */
  onPublished(): void
  restart(): void
}

/** Creates the parts that make this node a member of a cluster, and connects them to each other. */
export const openClusterParts = async (context: NodeContext, options: ClusterPartsOptions) => {
  const { settings, boot, engine, catalog, log, signal } = context
  const { isAgentRestart, localNode, status, releasePorts, channel, proxy, events } = options
  const engineNodes = openEngineNodes(engine, { boot, catalog, log })
  const up = deferred()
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
    ...context,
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
      status.set({ phase: options.isDrained() ? 'drained' : 'up' })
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

  const reachability = createNodeReachability({
    ...context,
    channel,
    session: () => membership.session,
    blameOverload: (memberIds) => records.blameOverload(memberIds),
    onPublished: options.onPublished,
    restart: options.restart,
  })
  const republish = (advertisement: NodeAdvertisement): Promise<void> => {
    status.setAdvertised(advertisement)
    return membership.republish(advertisement)
  }
  const clock = createNodeClock({
    ...context,
    probe: channel.probe,
    getClient: channel.getClient,
    onTimestamp: (timestamp) => void republish(localNode.update({ timestamp })),
    onProblem: (problem) => status.setWarning('clock', problem),
  })
  const records = await createSharedTables({
    ...context,
    channel,
    peerFilter: options.peerFilter,
    onTables: (tables) => void republish(localNode.update({ tables })),
  })
  const trust: NodeTrust = createNodeTrust({
    ...context,
    isAgentRestart,
    localNode,
    membership,
    partition,
    channel,
    proxy,
    records,
    engineNodes,
    republish,
    onClockReset: events.history.resetClock,
  })
  return {
    membership,
    partition,
    reachability,
    clock,
    trust,
    records,
    remembered,
    republish,
    /** Resolves when Serf first answers. */
    up: up.promise,
  }
}

export type ClusterParts = Awaited<ReturnType<typeof openClusterParts>>
