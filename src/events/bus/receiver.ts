/*
 * Receives user events and queries from Serf. Serf replays events, both to a process that has just
 * joined and between members, so most of this module decides whether an event is new.
 */

import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { PendingEvents } from './emitter.ts'
import { contentHash, eventId } from './event-id.ts'
import type { WritableEventHistory } from './history.ts'
import { type PayloadReference, parseReference } from './large-payloads/payload-reference.ts'
import type { PayloadStore } from './large-payloads/payload-store.ts'
import { EventError } from './limits.ts'
import type {
  EventHandlers,
  NodeEvent,
  NodeQuery,
  QueryEvent,
  RawEvent,
  UserEvent,
} from './types.ts'

/** A user event or query from Serf's stream. */
export type SerfMessage =
  | { type: 'user'; name: string; ltime: number; payload: Uint8Array }
  | { type: 'query'; id: number; name: string; ltime: number; payload: Uint8Array }

type EventReceiverOptions = {
  /** The node name. */
  self: string
  history: WritableEventHistory
  pending: PendingEvents
  dispatch: EventHandlers['dispatch']
  /** Resolves large payloads. Without it, references are dispatched as they are. */
  large?:
    | { fetch(ref: PayloadReference): Promise<boolean>; store: Pick<PayloadStore, 'get'> }
    | undefined
  answer(query: QueryEvent, key: string): Promise<void>
  /** Whether no other member is alive. */
  isAlone(): boolean
  /**
   * Whether the current Serf process had joined when this event arrived. Until then it gets
   * replays.
   */
  isSettled(ltime: number): boolean
  /** Whether a member may have replayed this event all the same; undefined if certainly not. */
  mayReplayOldEvents?(ltime: number): Promise<boolean> | undefined
  log: Logger
  signal: AbortSignal
  wait?: typeof pause
}

/** Serf allows any name, but control characters would break line-based readers. */
const isValidName = (name: string): boolean => /^[^\p{Cc}]{1,256}$/u.test(name)

const MAX_UNDECIDED = 64
/** How long it takes until a member that replays old events appears in the catalog. */
const MEMBER_VISIBLE_MS = 1_000

/** Records and dispatches each event at most once in the node's life. */
export const createEventReceiver = (options: EventReceiverOptions) => {
  const { self, history, pending, dispatch, isAlone, log, signal, wait = pause } = options
  const fetching = new Set<string>()
  let undecided = 0
  let refused = 0

  const publish = (raw: RawEvent, source?: { origin?: string; via?: string }): void => {
    const event = history.add(raw, source)
    try {
      dispatch(options.large ? withLazyPayload(event, options.large.store) : event)
    } catch (error) {
      // A bug in a handler's queue must not close the connection to Serf.
      log.error(
        { id: event.id, error: describeError(error) },
        'could not pass an event to the handlers',
      )
    }
  }

  /** A large event is published only once its payload has been fetched. */
  const accept = (event: UserEvent, source?: { origin?: string; via?: string }): void => {
    const ref = options.large && parseReference(event.payload)
    if (!ref) {
      publish(event, source)
      return
    }
    const id = eventId(event.ltime, contentHash(event.name, event.payload))
    if (fetching.has(id)) return
    fetching.add(id)
    void options.large?.fetch(ref).then((isFetched) => {
      fetching.delete(id)
      const { digest, bytes } = ref
      if (isFetched && !signal.aborted) publish({ ...event, large: { digest, bytes } }, source)
    })
  }

  /**
   * Decides about an event that looks old. A Serf that restarts with no other live member counts from 1
   * again, so its new events reuse old ids. Only other members can replay an event, and one that is
   * joining now appears within a second.
   */
  const acceptIfStillAlone = async (event: UserEvent): Promise<void> => {
    const { name, ltime } = event
    if (!isAlone() || undecided >= MAX_UNDECIDED) {
      log.debug({ name, ltime }, 'event not passed on: a duplicate, or too old')
      return
    }
    undecided++
    await wait(MEMBER_VISIBLE_MS, signal)
    undecided--
    if (isAlone() && !signal.aborted) accept(event)
  }

  /**
   * A member that joins a new Serf replays all that it remembers, so only newer events are certain.
   */
  const mayBeOld = ({ ltime }: UserEvent): boolean =>
    history.newest() === 0 || ltime <= history.newest()

  const acceptUnlessReplayed = async (event: UserEvent, isOld: Promise<boolean>): Promise<void> => {
    const { name, ltime } = event
    if (await isOld) log.debug({ name, ltime }, 'event not passed on: too old')
    else if (!signal.aborted) accept(event)
  }

  const receiveUserEvent = (event: UserEvent): void => {
    const hash = contentHash(event.name, event.payload)
    const local = pending.take(hash)
    const isSettled = options.isSettled(event.ltime)
    const isOld = history.hasSeen(eventId(event.ltime, hash)) || (!isSettled && mayBeOld(event))
    if (isOld && !local) return void acceptIfStillAlone(event)
    const isReplayed =
      !local && mayBeOld(event) ? options.mayReplayOldEvents?.(event.ltime) : undefined
    if (isReplayed) void acceptUnlessReplayed(event, isReplayed)
    else
      accept(event, local && { origin: self, ...(local.via !== undefined && { via: local.via }) })
  }

  const refuse = ({ type, name }: SerfMessage): void => {
    refused++
    // Log only the 1st, 10th, 100th and so on, so that another member cannot fill the log.
    if (!/^10*$/.test(String(refused))) return
    log.warn({ name: name.slice(0, 40), refused }, `ignored a ${type} with an invalid name`)
  }

  return {
    message: (message: SerfMessage): void => {
      const { name, ltime, payload } = message
      if (!isValidName(name)) refuse(message)
      else if (message.type === 'user') receiveUserEvent({ type: 'user', name, ltime, payload })
      else {
        const query: QueryEvent = { type: 'query', name, ltime, payload, serfId: message.id }
        void options.answer(query, eventId(ltime, contentHash(name, payload)))
      }
    },
    /** Records a query in the history; undefined if it was received before. */
    recordQuery: (query: QueryEvent): NodeQuery | undefined => {
      const id = eventId(query.ltime, contentHash(query.name, query.payload))
      return history.hasSeen(id) && !isAlone() ? undefined : history.add(query)
    },
    publish,
    /** Publishes `start`, once in the node's life. */
    start: (): void => {
      if (!history.hasStarted()) publish({ type: 'start' })
    },
    stop: (): void => publish({ type: 'stop' }),
  }
}

/** Reads a large payload lazily, because many events may be queued for a slow handler. */
const withLazyPayload = (event: NodeEvent, store: Pick<PayloadStore, 'get'>): NodeEvent => {
  const large = event.type === 'user' ? event.large : undefined
  if (!large) return event
  const read = (): Uint8Array => {
    const bytes = store.get(large.digest)
    if (bytes) return bytes
    throw new EventError(
      'lost',
      'the payload was deleted, because too many large events arrived meanwhile',
    )
  }
  return Object.defineProperty({ ...event }, 'payload', { get: read, enumerable: true })
}
