import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { createBlockedUdpDetector } from '../../cluster/diagnostics/blocked-udp.ts'
import { checkReachability } from '../../cluster/diagnostics/reachability-check.ts'
import { createReachabilityResponder } from '../../cluster/diagnostics/reachability-responder.ts'
import type { SerfQuerier } from '../../cluster/membership/query-member.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp } from '../../lib/net.ts'
import type { Settings } from '../../spec/types.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { rejoinOnAddressChange } from './address-watcher.ts'
import { createNodeRelay } from './relay.ts'

export type NodeReachabilityOptions = {
  settings: Settings
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Catalog
  /** A function, because the session is made later: serf's messages come here. */
  session(): {
    commands(): SerfQuerier
    respond(queryId: number, payload: Uint8Array): Promise<void>
  }
  onProblem(topic: string, problem: string | undefined): void
  /** What the relay publishes for the children has changed. */
  onPublished(): void
  /** Ends the agent, for its supervisor to start it again. */
  restart(): void
  log: Logger
  signal: AbortSignal
}

const ANSWER_MS = 1_000

/** Keeps the node reachable while it runs, and checks with other nodes that it is. */
export const createNodeReachability = (options: NodeReachabilityOptions) => {
  const { boot, catalog, session, onProblem, log, signal } = options
  const answers = (address: string) => canConnectTcp(address, ANSWER_MS, signal)
  const members = () => catalog.snapshot().members
  const relay = createNodeRelay({
    ...options,
    onProblem: (problem) => onProblem('relay', problem),
  })
  const take = createReachabilityResponder({
    members,
    respond: (id, payload) => session().respond(id, payload),
    answers,
    log,
  })
  const udp = createBlockedUdpDetector({
    members,
    onProblem: (id, problem) => {
      if (problem !== undefined) log.warn({}, problem)
      onProblem(`udp ${id}`, problem)
    },
  })
  return {
    /** Whether a message is for this part alone. */
    take,
    /** A line of Serf's log. */
    line: udp.line,
    /** What the node's relay publishes for its children. */
    published: relay.published,
    parts: {
      address: () =>
        rejoinOnAddressChange({
          ...options,
          answers,
          members: () => catalog.snapshot().counts.alive,
          onProblem: (problem) => onProblem('address', problem),
          onWarning: (warning) => onProblem('networks', warning),
        }),
      'reach check': () =>
        checkReachability({
          self: boot.id,
          reach: boot.reach,
          catalog,
          serf: () => session().commands(),
          onProblem: (problem) => onProblem('reach', problem),
          log,
          signal,
        }),
      ...relay.parts,
    },
  }
}

export type NodeReachability = ReturnType<typeof createNodeReachability>
