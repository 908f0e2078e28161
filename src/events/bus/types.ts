import type { MemberChangeType } from '../../cluster/catalog/change.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import type { ServiceEventType } from '../../spec/event-names.ts'

/** Members that joined, left, failed, changed or were reaped, grouped by moment. */
export type MemberEvent = {
  type: MemberChangeType
  members: readonly Member[]
}

/**
 * An event that a user or program emitted. `ltime` is Serf's Lamport time. For a `large` event,
 * gossip carried only a reference to the payload.
 */
export type UserEvent = {
  type: 'user'
  name: string
  ltime: number
  payload: Uint8Array
  large?: { digest: string; bytes: number }
}

/** `serfId` identifies the query in the response. */
export type QueryEvent = {
  type: 'query'
  name: string
  ltime: number
  payload: Uint8Array
  serfId: number
}

/**
 * A local event. `split`: this node has newly lost these members. `healed`: it has all members
 * again, and these are the ones that returned.
 */
export type PartitionEvent = { type: 'split' | 'healed'; members: readonly Member[] }

/** A local event: the node is up and its children run (once in its life), or it is stopping. */
export type LifecycleEvent = { type: 'start' | 'stop' }

/** A replica, a service or a host that an event is about. */
export type EventSubject = Readonly<{
  /** `shop/web/2`, `shop/web`, or the name of a host. */
  id: string
  project?: string
  service?: string
  number?: number
  host?: string
  from_host?: string
  /** The number of the release. */
  release?: number
  /** Such as `5@h1`, if two releases have that number. */
  release_name?: string
  reason?: string
  /** Of a host, for `ingress-changed`. */
  address?: string
  labels?: Readonly<Record<string, string>>
}>

/** Replicas, releases or hosts that changed in the same way, grouped by moment. */
export type ServiceEvent = { type: ServiceEventType; subjects: readonly EventSubject[] }

/** An event before this node has numbered it. */
export type RawEvent =
  | ServiceEvent
  | MemberEvent
  | UserEvent
  | QueryEvent
  | LifecycleEvent
  | PartitionEvent

/**
 * A numbered event. The `id` of a user event or query is `<ltime>-<8 hex of name and payload>`, the
 * same on every node; other events have `<type>-<index>`. `index` increases by one with each event on
 * this node, and `time` is when it was received, in ISO 8601.
 */
export type NodeEvent = { id: string; index: number; time: string } & RawEvent

export type NodeQuery = Extract<NodeEvent, { type: 'query' }>

/** The consumer of a node's events. Queries go only to `answer`. */
export type EventHandlers = {
  /** Must not block. */
  dispatch(event: NodeEvent): void
  /** Resolves to undefined if no handler accepts the query. */
  answer(query: NodeQuery, signal: AbortSignal): Promise<Uint8Array | undefined>
}

/** `dropped`: the handler's queue was full. `refused`: its circuit breaker was open. */
export type HandlerOutcome = 'ok' | 'failed' | 'timeout' | 'dropped' | 'refused'

/** The result of one handler for one event. */
export type HandlerResult = { handler: string; outcome: HandlerOutcome; ms: number; error?: string }

/** A member in an event of the history. */
export type RecordedMember = Pick<Member, 'id' | 'name' | 'role' | 'addr' | 'status'>

/** An event in the history, as the HTTP API and the CLI serialize it. */
export type EventRecord = {
  index: number
  id: string
  time: string
  type: NodeEvent['type']
  name?: string
  ltime?: number
  /** The payload is in one of these two: as text if it is valid text, or else as base64. */
  payload?: string
  payload_base64?: string
  /** A large event has its size and digest in place of the payload. */
  payload_bytes?: number
  payload_digest?: string
  /** At most 100. */
  members?: readonly RecordedMember[]
  /** The number of members beyond those listed. */
  more_members?: number
  /** At most 100. */
  subjects?: readonly EventSubject[]
  more_subjects?: number
  /** The name of the emitting node. Known only for local events. */
  origin?: string
  /** How a local event was emitted, such as `pipe`. */
  via?: string
  handled: readonly HandlerResult[]
}

/** This node's most recent events, oldest first. */
export type EventHistory = {
  /** The index of the newest event, 0 before the first. */
  readonly last: number
  /** The first `limit` events with an index greater than `index`. */
  since(index: number, limit?: number): EventRecord[]
  /** Yields after each new event or handler result. Read the change with `since`. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

/** Selects the live members that match every given field. `nodes` has member ids or node names. */
export type MemberQueryFilter = {
  nodes?: readonly string[]
  role?: string
  /** The exact value of each tag. */
  tags?: Readonly<Record<string, string>>
}

export type MemberQueryRequest = {
  name: string
  payload: Uint8Array
  filter?: MemberQueryFilter
  /** Defaults to Serf's timeout, which grows with the cluster: 3.2 s up to 9 members. */
  timeoutMs?: number
}

/** Each answer as it arrives, then a summary. `none` counts empty responses; `silent` timed out. */
export type MemberQueryRecord =
  | { type: 'answer'; id: string; name: string; payload: Uint8Array }
  | { type: 'end'; answered: number; none: number; silent: readonly { id: string; name: string }[] }

/**
 * Emits a user event. `origin` names the interface that it came through, such as `pipe`. Rejects with
 * EventError `name`, `payload-size` or `rate`, or with Serf's error.
 */
export type EmitEvent = (
  name: string,
  payload: Uint8Array,
  options?: { origin?: string },
) => Promise<void>

/**
 * Runs a query, which ends as soon as every recipient has responded. On abort it ends without a
 * summary. Throws EventError at the call or during iteration: `no-member` before anything is sent,
 * and `lost` if the connection to Serf closes.
 */
export type RunQuery = (
  request: MemberQueryRequest,
  signal: AbortSignal,
) => AsyncIterable<MemberQueryRecord>
