/*
 * A node's events and queries. Outgoing events pass `emitter.ts` on their way to Serf. Incoming ones
 * pass `receiver.ts`, which deduplicates them, records them in the history and dispatches them to
 * the handlers. This module only wires the components together.
 */

import type { Member } from '../../cluster/catalog/member.ts'
import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import type { Logger } from '../../lib/log.ts'
import { createEmitter, createPendingEvents } from './emitter.ts'
import { createEventHistory, type WritableEventHistory } from './history.ts'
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
  ServiceEvent,
} from './types.ts'

/** The part of the Serf client that the bus uses. */
export type EventBusSerf = QuerySerf & { event(name: string, payload: Uint8Array): Promise<void> }

export type EventBusOptions = {
  /** The member id and the node name. */
  self: { id: string; name: string }
  /** The history's file, which outlives restarts of the agent. */
  path: string
  isAgentRestart: boolean
  /** Serf's command connection; throws if Serf is not running. */
  serf(): EventBusSerf
  respond(serfId: number, payload: Uint8Array): Promise<void>
  /** Whether the current Serf process had joined when the event with this Lamport time arrived. */
  isSettled(ltime: number): boolean
  /** Whether a member may still replay old events; undefined if certainly not. */
  mayReplayOldEvents?(ltime: number): Promise<boolean> | undefined
  catalog: { snapshot(): CatalogSnapshot; changes(signal: AbortSignal): AsyncIterable<unknown> }
  localNode(): LocalNodeInfo
  handlers: EventHandlers
  /** The transport for payloads above gossip's limit. Without it they are rejected. */
  large?: {
    /** A dedicated folder for the payloads. */
    dir: string
    get: PayloadFetcherOptions['get']
    /** Whether other nodes can fetch payloads from this one. */
    isReady(): boolean
  }
  log: Logger
  signal: AbortSignal
  now?: () => number
}

/** `raise` and `ask` are named as in the public client and handler APIs. */
type EventBus = {
  raise: EmitEvent
  ask: RunQuery
  history: EventHistory & Pick<WritableEventHistory, 'resetClock'>
  /** The payload of a large event; undefined if it is not stored, or was evicted. */
  body(digest: string): Buffer | undefined
  /** Receives a message from Serf's stream. */
  message(message: SerfMessage): void
  /** Takes the current state of the children, for the 2015 event `supervisor`. */
  children(children: readonly WatchedChild[]): void
  /** Publishes `start`, once in the node's life, when the node is up and its children run. */
  start(): void
  /** Publishes `stop`. */
  stop(): void
  /** Publishes that this node has lost members, or has them all back. */
  split(event: PartitionEvent): void
  /** Publishes a change of replicas, releases or hosts on this node. */
  publishServiceEvent(event: ServiceEvent): void
  /** Waits at most `ms` until all pending `supervisor` events are emitted. */
  settle(ms: number): Promise<void>
  /** Records a handler's result in the history. */
  onHandled(id: string, result: HandlerResult): void
  /** Background loops. Each runs until the signal aborts, and may be restarted if it fails. */
  components: { members(): Promise<void>; supervisor(): Promise<void> }
}

export const createEventBus = (options: EventBusOptions): EventBus => {
  const { self, path, serf, catalog, handlers, log, signal } = options
  const clock = options.now ?? (() => performance.now())
  const history = createEventHistory({ path, log })
  const pending = createPendingEvents(clock)
  const members = (): readonly Member[] => catalog.snapshot().members
  const { large } = options
  const storage = large && { ...large, store: openPayloadStore({ dir: large.dir, log }) }
  const fetch = storage && createPayloadFetcher({ ...storage, self: self.id, members, log, signal })
  const receiver = createEventReceiver({
    self: self.name,
    history,
    pending,
    dispatch: handlers.dispatch,
    large: storage && fetch && { store: storage.store, fetch },
    answer: (query, key) => answer(query, key),
    isAlone: () => {
      const { version, members } = catalog.snapshot()
      // Before the first member list nothing is known, which is not the same as being alone.
      return version > 0 && !members.some(({ id, status }) => id !== self.id && status === 'alive')
    },
    isSettled: options.isSettled,
    ...(options.mayReplayOldEvents && { mayReplayOldEvents: options.mayReplayOldEvents }),
    log,
    signal,
  })
  const answer = createQueryResponder({
    localNode: options.localNode,
    answer: handlers.answer,
    respond: options.respond,
    recordQuery: receiver.recordQuery,
    onHandled: history.addResult,
    log,
    signal,
    now: clock,
  })
  const rate = createRateLimiter({ now: clock })
  const raise = createEmitter({
    serf,
    rate,
    pending,
    large: storage && { ...storage, self: self.id },
  })
  const supervisor = createSupervisorEvents({
    node: self.id,
    emit: createEmitter({ serf, rate: { take: rate.takeReserved }, pending }),
    records: history.since(0),
    isNewNode: !options.isAgentRestart,
    log,
    signal,
  })
  return {
    raise,
    ask: createQueryRunner({ self: self.id, serf, members }),
    history,
    body: (digest) => storage?.store.get(digest),
    message: receiver.message,
    children: supervisor.update,
    start: receiver.start,
    stop: receiver.stop,
    split: (event) => receiver.publish(event),
    publishServiceEvent: (event) => receiver.publish(event),
    settle: supervisor.settle,
    onHandled: history.addResult,
    components: {
      members: () =>
        emitMemberEvents({
          catalog,
          reportedMembers: history.reportedMembers,
          publish: (event) => receiver.publish(event),
          signal,
        }),
      supervisor: supervisor.run,
    },
  }
}
