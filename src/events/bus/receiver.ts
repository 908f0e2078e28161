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

/** A user event or query as Serf's stream brings it. */
export type SerfMessage =
  | { type: 'user'; name: string; ltime: number; payload: Uint8Array }
  | { type: 'query'; id: number; name: string; ltime: number; payload: Uint8Array }

export type EventReceiverOptions = {
  /** The node's human name. */
  self: string
  history: WritableEventHistory
  raised: PendingEvents
  dispatch: EventHandlers['dispatch']
  /** Payloads of large events; absent: they are handed on as gossip brings them. */
  large?:
    | { fetch(ref: PayloadReference): Promise<boolean>; bodies: Pick<PayloadStore, 'get'> }
    | undefined
  answer(query: QueryEvent, key: string): Promise<void>
  /** Whether no other member is alive. */
  alone(): boolean
  /**
   * Whether the present serf had joined when this event was brought: before that, others bring it events of
   * long ago.
   */
  isSettled(ltime: number): boolean
  /** Whether there is a member who may do so still; undefined, and absent: certainly not. */
  mayReplayOldEvents?(): Promise<boolean> | undefined
  log: Logger
  signal: AbortSignal
  wait?: typeof pause
}

/** Serf lets any text pass; one with control characters would break whoever reads it by line. */
const isName = (name: string): boolean => /^[^\p{Cc}]{1,256}$/u.test(name)

const WAITING_MAX = 64
/** How long a member that repeats old events takes to be seen. */
const SEEN_WITHIN_MS = 1_000

/** What Serf brings, each event handed on at most once in the node's life. */
export const createEventReceiver = (options: EventReceiverOptions) => {
  const { self, history, raised, dispatch, alone, log, signal, wait = pause } = options
  const coming = new Set<string>()
  let waiting = 0
  let refused = 0

  const tell = (happening: RawEvent, by?: { origin?: string; via?: string }): void => {
    const event = history.add(happening, by)
    try {
      dispatch(options.large ? withPayload(event, options.large.bodies) : event)
    } catch (error) {
      // A defect of a handler's queue must not end the connection to serf.
      log.error(
        { id: event.id, error: describeError(error) },
        'could not pass an event to the handlers',
      )
    }
  }

  type By = { origin?: string; via?: string } | undefined

  /** A large event is heard when its payload is here. */
  const hear = (event: UserEvent, by?: By): void => {
    const ref = options.large && parseReference(event.payload)
    if (!ref) {
      tell(event, by)
      return
    }
    const id = eventId(event.ltime, contentHash(event.name, event.payload))
    if (coming.has(id)) return
    coming.add(id)
    void options.large?.fetch(ref).then((isHere) => {
      coming.delete(id)
      const { digest, bytes } = ref
      if (isHere && !signal.aborted) tell({ ...event, large: { digest, bytes } }, by)
    })
  }

  /**
   * A serf that was restarted while nobody else is alive counts from 1 again, and its events get
   * ids that were there before. Only other members can bring an event a second time, or one of long
   * ago, and a member that comes now is seen within a second.
   */
  const unlessRepeated = async (event: UserEvent): Promise<void> => {
    const { name, ltime } = event
    if (!alone() || waiting >= WAITING_MAX) {
      log.debug({ name, ltime }, 'event not passed on: a duplicate, or too old')
      return
    }
    waiting++
    await wait(SEEN_WITHIN_MS, signal)
    waiting--
    if (alone() && !signal.aborted) hear(event)
  }

  /** Whoever joins a new serf brings it all that it remembers: only what is newer is news to us. */
  const mayBeOld = ({ ltime }: UserEvent): boolean =>
    history.newest() === 0 || ltime <= history.newest()

  const unlessOld = async (event: UserEvent, isOld: Promise<boolean>): Promise<void> => {
    const { name, ltime } = event
    if (await isOld) log.debug({ name, ltime }, 'event not passed on: too old')
    else if (!signal.aborted) hear(event)
  }

  const hearUser = (event: UserEvent): void => {
    const hash = contentHash(event.name, event.payload)
    const ours = raised.take(hash)
    const isSettled = options.isSettled(event.ltime)
    const isOld = history.hasSeen(eventId(event.ltime, hash)) || (!isSettled && mayBeOld(event))
    if (isOld && !ours) return void unlessRepeated(event)
    const asked = !ours && mayBeOld(event) ? options.mayReplayOldEvents?.() : undefined
    if (asked) void unlessOld(event, asked)
    else hear(event, ours && { origin: self, ...(ours.via !== undefined && { via: ours.via }) })
  }

  const refuse = ({ type, name }: SerfMessage): void => {
    refused++
    // The 1st, 10th, 100th: a stranger must not fill the log.
    if (!/^10*$/.test(String(refused))) return
    log.warn({ name: name.slice(0, 40), refused }, `ignored a ${type} with an invalid name`)
  }

  return {
    message: (message: SerfMessage): void => {
      const { name, ltime, payload } = message
      if (!isName(name)) refuse(message)
      else if (message.type === 'user') hearUser({ type: 'user', name, ltime, payload })
      else {
        const query: QueryEvent = { type: 'query', name, ltime, payload, serfId: message.id }
        void options.answer(query, eventId(ltime, contentHash(name, payload)))
      }
    },
    /** Numbers and notes a query; undefined when it was heard before. */
    noteQuery: (query: QueryEvent): NodeQuery | undefined => {
      const id = eventId(query.ltime, contentHash(query.name, query.payload))
      return history.hasSeen(id) && !alone() ? undefined : history.add(query)
    },
    tell,
    /** The node is up and its children run: told once in its life. */
    start: (): void => {
      if (!history.hasStarted()) tell({ type: 'start' })
    },
    stop: (): void => tell({ type: 'stop' }),
  }
}

/** Its real payload is read when somebody wants it: many may wait for a handler that is behind. */
const withPayload = (event: NodeEvent, bodies: Pick<PayloadStore, 'get'>): NodeEvent => {
  const large = event.type === 'user' ? event.large : undefined
  if (!large) return event
  const read = (): Uint8Array => {
    const bytes = bodies.get(large.digest)
    if (bytes) return bytes
    throw new EventError(
      'lost',
      'the payload was deleted, because too many large events came meanwhile',
    )
  }
  return Object.defineProperty({ ...event }, 'payload', { get: read, enumerable: true })
}
