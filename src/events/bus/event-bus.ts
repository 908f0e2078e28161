import type { Member } from '../../cluster/catalog/member.ts'
import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import type { Logger } from '../../lib/log.ts'
import { createEmitter, createPendingEvents } from './emitter.ts'
import { createEventHistory } from './history.ts'
import {
  createPayloadFetcher,
  type PayloadFetcherOptions,
} from './large-payloads/fetch-payloads.ts'
import { openPayloadStore } from './large-payloads/payload-store.ts'
import { emitMemberEvents } from './member-events.ts'
import type { LocalNodeInfo } from './queries/builtin-queries.ts'
import { createQueryResponder } from './queries/query-responder.ts'
import type { QuerySerf } from './queries/query-with-retry.ts'
import { createQueryRunner } from './queries/run-query.ts'
import { createRateLimiter } from './rate-limiter.ts'
import { createEventReceiver, type SerfMessage } from './receiver.ts'
import { createSupervisorEvents } from './supervisor-events.ts'
import type { WatchedChild } from './supervisor-payload.ts'
import type {
  EmitEvent,
  EventHandlers,
  EventHistory,
  HandlerResult,
  PartitionEvent,
  RunQuery,
} from './types.ts'

/** What events need of Serf. */
export type EventBusSerf = QuerySerf & { event(name: string, payload: Uint8Array): Promise<void> }

export type EventBusOptions = {
  /** The member name and the human one. */
  self: { id: string; name: string }
  /** Where the history lives, as long as the node. */
  path: string
  isAgentRestart: boolean
  /** The connection for commands; throws when serf does not run. */
  serf(): EventBusSerf
  respond(serfId: number, payload: Uint8Array): Promise<void>
  /** Whether the present serf had joined when an event of this Lamport time was brought. */
  isSettled(ltime: number): boolean
  /** Whether a member may bring events of long ago even so; undefined: certainly not. */
  mayReplayOldEvents?(): Promise<boolean> | undefined
  catalog: { snapshot(): CatalogSnapshot; changes(signal: AbortSignal): AsyncIterable<unknown> }
  own(): LocalNodeInfo
  handlers: EventHandlers
  /** How payloads above gossip's limit go from node to node; absent: they do not. */
  large?: {
    /** Where they are kept; a folder of its own. */
    dir: string
    get: PayloadFetcherOptions['get']
    /** Whether others can fetch from this node. */
    isReady(): boolean
  }
  log: Logger
  signal: AbortSignal
  now?: () => number
}

/** Events and queries of one node, with their history. */
export type EventBus = {
  raise: EmitEvent
  ask: RunQuery
  history: EventHistory
  /** The payload of a large event; undefined when it is not kept (any more). */
  body(digest: string): Buffer | undefined
  /** What Serf's stream brings. */
  message(message: SerfMessage): void
  /** The children as they are now, for 2015's event `supervisor`. */
  children(children: readonly WatchedChild[]): void
  /** The node is up and its children run; told once in its life. */
  start(): void
  /** The node stops. */
  stop(): void
  /** This node misses members, or misses nobody any more. */
  split(event: PartitionEvent): void
  /** Waits until all that is known of the children is told, at most so long. */
  settle(ms: number): Promise<void>
  /** Notes what handled an event. */
  onHandled(id: string, by: HandlerResult): void
  /** Each runs until the signal aborts, and may be run again when it fails. */
  parts: { members(): Promise<void>; supervisor(): Promise<void> }
}

/** Plugs the parts of events together. */
export const createEventBus = (options: EventBusOptions): EventBus => {
  const { self, path, serf, catalog, handlers, log, signal } = options
  const clock = options.now ?? (() => performance.now())
  const history = createEventHistory({ path, log })
  const raised = createPendingEvents(clock)
  const members = (): readonly Member[] => catalog.snapshot().members
  const { large } = options
  const kept = large && { ...large, bodies: openPayloadStore({ dir: large.dir, log }) }
  const fetch = kept && createPayloadFetcher({ ...kept, self: self.id, members, log, signal })
  const incoming = createEventReceiver({
    self: self.name,
    history,
    raised,
    dispatch: handlers.dispatch,
    large: kept && fetch && { bodies: kept.bodies, fetch },
    answer: (query, key) => answer(query, key),
    alone: () => {
      const { version, members } = catalog.snapshot()
      // Before the first list nothing is known, which is not the same as nobody being there.
      return version > 0 && !members.some(({ id, status }) => id !== self.id && status === 'alive')
    },
    isSettled: options.isSettled,
    ...(options.mayReplayOldEvents && { mayReplayOldEvents: options.mayReplayOldEvents }),
    log,
    signal,
  })
  const answer = createQueryResponder({
    own: options.own,
    answer: handlers.answer,
    respond: options.respond,
    note: incoming.noteQuery,
    onHandled: history.handled,
    log,
    signal,
    now: clock,
  })
  const rate = createRateLimiter({ now: clock })
  const raise = createEmitter({
    serf,
    rate,
    raised,
    large: kept && { ...kept, self: self.id },
  })
  const supervisor = createSupervisorEvents({
    node: self.id,
    raise: createEmitter({ serf, rate: { take: rate.takeInTurn }, raised }),
    records: history.since(0),
    isNewNode: !options.isAgentRestart,
    log,
    signal,
  })
  return {
    raise,
    ask: createQueryRunner({ self: self.id, serf, members }),
    history,
    body: (digest) => kept?.bodies.get(digest),
    message: incoming.message,
    children: supervisor.show,
    start: incoming.start,
    stop: incoming.stop,
    split: (event) => incoming.tell(event),
    settle: supervisor.settle,
    onHandled: history.handled,
    parts: {
      members: () =>
        emitMemberEvents({
          catalog,
          told: history.told,
          tell: (event) => incoming.tell(event),
          signal,
        }),
      supervisor: supervisor.run,
    },
  }
}
