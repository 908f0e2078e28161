import { createBlockedUdpDetector } from '../../cluster/diagnostics/blocked-udp.ts'
import type { BlameOverload } from '../../cluster/diagnostics/overload-advice.ts'
import { checkReachability } from '../../cluster/diagnostics/reachability-check.ts'
import { createReachabilityResponder } from '../../cluster/diagnostics/reachability-responder.ts'
import type { SerfQuerier } from '../../cluster/membership/query-member.ts'
import { canConnectTcp } from '../../lib/net.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import { rejoinOnAddressChange } from './address-watcher.ts'
import { createNodeRelay } from './relay.ts'

type NodeReachabilityOptions = NodeContext & {
  /** A function, because the session is created later: it delivers its messages here. */
  session(): {
    commands(): SerfQuerier
    respond(queryId: number, payload: Uint8Array): Promise<void>
  }
  channel: Pick<PeerChannel, 'received'>
  blameOverload: BlameOverload
  /** Called when the ports that the relay publishes for the children change. */
  onPublished(): void
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
}

const CONNECT_TIMEOUT_MS = 1_000
/** Allows for one lost SYN, which is repeated after a second, and ends before Serf's query does. */
const MEMBER_TIMEOUT_MS = 2_000

/** Keeps the node reachable while it runs, and verifies that with other nodes. */
export const createNodeReachability = (options: NodeReachabilityOptions) => {
  const { settings, engine, blameOverload, onPublished, restart } = options
  const { boot, catalog, session, onProblem, log, signal } = options
  const answers = (address: string) => canConnectTcp(address, CONNECT_TIMEOUT_MS, signal)
  const members = () => catalog.snapshot().members
  let isUnreached = false
  const relay = createNodeRelay({
    settings,
    boot,
    engine,
    onPublished,
    log,
    signal,
    onProblem: (problem) => onProblem('relay', problem),
  })
  const handleMessage = createReachabilityResponder({
    members,
    respond: (id, payload) => session().respond(id, payload),
    canConnect: (address) => canConnectTcp(address, MEMBER_TIMEOUT_MS, signal),
    log,
  })
  const udp = createBlockedUdpDetector({
    members,
    blameOverload,
    onProblem: (id, problem) => {
      if (problem !== undefined) log.warn({}, problem)
      onProblem(`udp ${id}`, problem)
    },
  })
  return {
    /** Answers a reachability query. Returns false for any other message. */
    handleMessage,
    onSerfLine: udp.onSerfLine,
    /** The ports that the node's relay publishes for its children. */
    published: relay.published,
    components: {
      address: () =>
        rejoinOnAddressChange({
          settings,
          boot,
          engine,
          restart,
          log,
          signal,
          answers,
          received: options.channel.received,
          isUnreached: () => isUnreached,
          members: () => catalog.snapshot().counts.alive,
          onProblem: (problem) => onProblem('address', problem),
          onWarning: (warning) => onProblem('networks', warning),
        }),
      'reachability check': () =>
        checkReachability({
          self: boot.id,
          reach: boot.reach,
          catalog,
          blameOverload,
          serf: () => session().commands(),
          onProblem: (problem) => {
            isUnreached = problem !== undefined
            onProblem('reach', problem)
          },
          log,
          signal,
        }),
      ...relay.components,
    },
  }
}

export type NodeReachability = ReturnType<typeof createNodeReachability>
