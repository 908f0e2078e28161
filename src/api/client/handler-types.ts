/** A member of the cluster, as handlers see it. */
export type HandlerMember = {
  /** Serf's member name. */
  readonly id: string
  /** The display name. */
  readonly name: string
  readonly role: string
  readonly addr: string
  readonly port: number
  readonly status: 'alive' | 'leaving' | 'left' | 'failed' | 'none'
  readonly tags: Readonly<Record<string, string>>
}

/** The service of a live member. Everything in `ports` is reachable at `service_ip`. */
export type HandlerService = {
  readonly id: string
  readonly name: string
  readonly role: string
  readonly ports: Readonly<Record<string, readonly string[]>>
  readonly serf_ip: string
  readonly serf_port: string
  readonly service_ip: string
  readonly service_port: string
  /** The start time of the node, in Unix seconds. */
  readonly timestamp: string
}

/** A replica of a Compose service. */
export type HandlerReplica = {
  /** Such as `shop/web/2`. */
  readonly id: string
  readonly project: string
  readonly service: string
  readonly number: number
  /** The name of its host. Absent while it has none. */
  readonly host?: string
  /** Only a `ready` replica gets connections. */
  readonly health:
    | 'waiting'
    | 'starting'
    | 'ready'
    | 'unhealthy'
    | 'crash-loop'
    | 'stopped'
    | 'done'
    | 'unknown'
  /** Why it is not ready. */
  readonly reason?: string
  /** Its address on its default or its first network, for the containers on that network. */
  readonly address?: string
  /** By network name. */
  readonly addresses: Readonly<Record<string, string>>
  /** The name by which children reach it. Absent if nodes must not connect to it. */
  readonly dns_name?: string
  readonly ports: Readonly<Record<string, readonly string[]>>
  readonly labels: Readonly<Record<string, string>>
}

/** A snapshot of everything that this node knows about the cluster. */
export type HandlerCatalog = {
  readonly version: number
  /** The member name of this node. */
  readonly self: string
  readonly members: readonly HandlerMember[]
  readonly services: readonly HandlerService[]
  /** Serf is not responding, and this is the last known state. */
  readonly stale: boolean
}

/** A child of this node. */
export type HandlerChild = {
  readonly name: string
  readonly container: string
  readonly image: string
  readonly state: string
  readonly restarts: number
  readonly last_reason?: string
}

type HandlerEventBase = {
  /** The same on every node for user events and queries. */
  readonly id: string
  /** When the node received it, in ISO 8601. */
  readonly time: string
  /** Aborts when the handler times out; its result is ignored after that. */
  readonly signal: AbortSignal
}

export type MemberEventName =
  | 'member-join'
  | 'member-leave'
  | 'member-failed'
  | 'member-update'
  | 'member-reap'

/** Members that joined, left, failed, changed or were reaped. */
export type HandlerMemberEvent = HandlerEventBase & {
  readonly type: MemberEventName
  readonly members: readonly HandlerMember[]
}

type HandlerPayloadEvent = HandlerEventBase & {
  readonly name: string
  /** Serf's logical clock. */
  readonly ltime: number
  readonly payload: Uint8Array
  /** The payload as text. */
  readonly text: string
  /** The payload parsed as JSON. Throws SyntaxError if it is not JSON. */
  json(): unknown
}

/** An event that a user or program emitted. */
export type HandlerUserEvent = HandlerPayloadEvent & { readonly type: 'user' }

/** A query. The handler's return value is the answer. */
export type HandlerQuery = HandlerPayloadEvent & { readonly type: 'query' }

/** `start`: the node is up and its children are running. `stop`: the node is stopping. */
export type HandlerLifeEvent = HandlerEventBase & { readonly type: 'start' | 'stop' }

/** `split`: these members are missing. `healed`: these members are back, and none is missing any more. */
export type HandlerSplitEvent = HandlerEventBase & {
  readonly type: 'split' | 'healed'
  readonly members: readonly HandlerMember[]
}

export type ServiceEventName =
  | 'host-lost'
  | 'host-back'
  | 'replica-moved'
  | 'replica-started'
  | 'replica-ready'
  | 'replica-unhealthy'
  | 'replica-crash-loop'
  | 'replica-stopped'
  | 'release-finished'
  | 'release-rolled-back'
  | 'release-failed'
  | 'ingress-changed'

/** A replica, a service or a host that an event is about. */
export type HandlerSubject = {
  /** `shop/web/2`, `shop/web`, or the name of a host. */
  readonly id: string
  readonly project?: string
  readonly service?: string
  readonly number?: number
  readonly host?: string
  /** For `replica-moved`. */
  readonly from_host?: string
  /** The number of the release. */
  readonly release?: number
  /** Such as `5@h1`, if two releases have that number. */
  readonly release_name?: string
  readonly reason?: string
  /** For `ingress-changed`: the host's address in the cluster, and what `serfnode host label` has set. */
  readonly address?: string
  readonly labels?: Readonly<Record<string, string>>
}

/** Replicas, releases or hosts that changed in the same way at the same moment. */
export type HandlerServiceEvent = HandlerEventBase & {
  readonly type: ServiceEventName
  readonly subjects: readonly HandlerSubject[]
}

export type HandlerEvent =
  | HandlerServiceEvent
  | HandlerMemberEvent
  | HandlerUserEvent
  | HandlerQuery
  | HandlerLifeEvent
  | HandlerSplitEvent

/** Selects the live members to query. A member must match every given filter. */
export type HandlerAskOptions = {
  /** Member names or display names. */
  nodes?: readonly string[]
  role?: string
  /** Exact values, by tag. */
  tags?: Readonly<Record<string, string>>
  timeoutMs?: number
}

/** An answer, or the final record, which lists the members that did not answer in time. */
export type HandlerAskRecord =
  | {
      readonly type: 'answer'
      readonly id: string
      readonly name: string
      readonly payload: Uint8Array
      readonly text: string
    }
  | {
      readonly type: 'end'
      readonly answered: number
      readonly none: number
      readonly silent: readonly { readonly id: string; readonly name: string }[]
    }

/** Strings and bytes are sent as they are, anything else as JSON. */
export type Payload = string | Uint8Array | number | boolean | object | null

/** The node, as a handler sees it. A failed call rejects with an Error that gives the reason. */
export type HandlerNode = {
  /** Serf's member name, the display name, and the role. */
  readonly self: { readonly id: string; readonly name: string; readonly role: string }
  /** The current catalog. It is transferred again only if it has changed. */
  catalog(): Promise<HandlerCatalog>
  /** The replicas of all Compose services. */
  replicas(): Promise<readonly HandlerReplica[]>
  /** Emits a user event. Rejects if it exceeds Serf's size limit or the node's rate limit. */
  raise(name: string, payload?: Payload): Promise<void>
  /** Queries the members. Yields answers as they arrive, then a final record. */
  ask(name: string, payload?: Payload, options?: HandlerAskOptions): AsyncIterable<HandlerAskRecord>
  children(): Promise<readonly HandlerChild[]>
  restartChild(name: string): Promise<void>
  /** Makes this node the leader of its role; the newest claim wins. */
  lead(): Promise<{ readonly role: string; readonly epoch: number }>
}

/** The answer to a query: a string, bytes, or any other value as JSON. Undefined means no answer. */
export type Answer = Payload | undefined

/** May be async. The return value matters only for queries, as their `Answer`. */
type HandlerFunction<Event> = (event: Event, node: HandlerNode) => unknown

type MemberHandlers = {
  [Name in
    | MemberEventName
    | 'join'
    | 'leave'
    | 'fail'
    | 'update'
    | 'reap']?: HandlerFunction<HandlerMemberEvent>
}

type ServiceHandlers = { [Name in ServiceEventName]?: HandlerFunction<HandlerServiceEvent> }

/**
 * A handler module: `export default { 'user:deploy'(event, node) { ... } } satisfies Handlers`.
 * If several keys match an event, the most specific one handles it.
 */
export type Handlers = MemberHandlers &
  ServiceHandlers & {
    [key: `user:${string}`]: HandlerFunction<HandlerUserEvent>
    [key: `query:${string}`]: HandlerFunction<HandlerQuery>
    /** Every user event, every query. */
    user?: HandlerFunction<HandlerUserEvent>
    query?: HandlerFunction<HandlerQuery>
    /** State changes of children, on all nodes. */
    supervisor?: HandlerFunction<HandlerUserEvent>
    start?: HandlerFunction<HandlerLifeEvent>
    stop?: HandlerFunction<HandlerLifeEvent>
    split?: HandlerFunction<HandlerSplitEvent>
    healed?: HandlerFunction<HandlerSplitEvent>
    /** Every event. */
    '*'?: HandlerFunction<HandlerEvent>
  }
