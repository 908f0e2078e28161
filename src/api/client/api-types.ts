import type {
  HandlerAskOptions,
  HandlerChild,
  HandlerMember,
  HandlerService,
} from './handler-types.ts'

/** A member of the cluster. `refused`: the invalid field for which its service is not shown. */
export type Member = HandlerMember & { readonly refused?: string }

/** What a live member serves. */
export type Service = HandlerService

/** Members or services at one moment; `stale`: Serf does not answer, this is what was known last. */
export type Members = { index: string; stale: boolean; self: string; members: readonly Member[] }
export type Services = { index: string; stale: boolean; services: readonly Service[] }

/** Where a name of the hosts file leads; `forwarded`: to the forwarder of the node that answers. */
export type Name = {
  readonly name: string
  readonly ip: string
  readonly forwarded: boolean
  /** The member names of those who answer there. */
  readonly members: readonly string[]
}

/** Who leads a role. `epoch`: of its claim, which grows with each; absent: it is only the oldest member. */
export type Leader = Pick<Service, 'id' | 'name' | 'role' | 'service_ip' | 'ports'> & {
  readonly epoch?: number
}

/** A child of the node; times are ISO 8601. */
export type Child = HandlerChild & {
  readonly state:
    | 'waiting'
    | 'pulling'
    | 'starting'
    | 'running'
    | 'paused'
    | 'backoff'
    | 'stopping'
    | 'stopped'
    | 'done'
    | 'failed'
  readonly since: string
  readonly next_try?: string
  readonly waiting_for?: readonly string[]
  /** What it wrote last before it failed. */
  readonly last_lines?: readonly string[]
  /** Absent: it does not run, or has no health check. */
  readonly health?: {
    readonly status: 'starting' | 'healthy' | 'unhealthy'
    readonly since: string
    /** Of the check that failed last. */
    readonly output?: string
  }
  readonly warnings: readonly string[]
}

/** How much of the cluster a node sees. `since`: the last sign of a member, ISO 8601. */
export type Partition = {
  readonly split: boolean
  /** The node itself is cut off. */
  readonly isolated: boolean
  readonly seen: number
  readonly known: number
  readonly missing: readonly {
    readonly id: string
    readonly name: string
    readonly role: string
    readonly state: 'cut or dead' | 'no gossip' | 'not reached'
    readonly since: string
  }[]
}

/** The epochs of the gossip key that a node holds; `kept_for`: members that need older ones. */
export type Keys = {
  /** The one in use. */
  readonly epoch: number
  readonly epochs: readonly number[]
  readonly members: number
  readonly kept_for: readonly string[]
}

/** The node that answers; no `service_ip`: its service is hidden. */
export type NodeStatus = {
  readonly index: string
  readonly id: string
  readonly name: string
  readonly role: string
  /** Of its service, also while that is hidden; older nodes do not send it. */
  readonly address?: string
  readonly cluster: string
  readonly version: string
  /** From where it is reached: its own Docker engine, or every host of the cluster. */
  readonly reach: 'engine' | 'hosts'
  /** The container that publishes the ports that the node has not published itself. */
  readonly relay?: string
  /** The roles that its children need or want; absent: none. */
  readonly needs?: readonly string[]
  readonly phase: 'waiting' | 'joining' | 'up' | 'drained' | 'stopping'
  readonly ports: Readonly<Record<string, readonly string[]>>
  readonly serf_ip: string
  readonly serf_port: string
  readonly service_ip?: string
  readonly service_port: string
  readonly timestamp: string
  /** Of its peer channel, as other nodes reach it; absent: it has none. */
  readonly peer_port?: string
  /** Of the gossip key; absent: 0. */
  readonly epoch?: string
  readonly warnings: readonly string[]
  /** Absent until the node has looked. */
  readonly partition?: Partition
  readonly children: readonly Child[]
}

/** Whether the node reaches the peer channel of another member; `none`: that has no such channel. */
export type Channel = {
  readonly id: string
  readonly name: string
  readonly channel: 'ok' | 'unreachable' | 'none' | 'unknown'
}

/** An event in the node's history. */
export type EventRecord = {
  readonly index: number
  readonly id: string
  readonly time: string
  readonly type:
    | 'member-join'
    | 'member-leave'
    | 'member-failed'
    | 'member-update'
    | 'member-reap'
    | 'user'
    | 'query'
    | 'start'
    | 'stop'
    | 'split'
    | 'healed'
  readonly name?: string
  readonly ltime?: number
  readonly payload?: string
  /** In place of `payload` when the bytes are not text. */
  readonly payload_base64?: string
  /** Of a large event, in place of its payload, which is at `/v1/bodies/<payload_digest>`. */
  readonly payload_bytes?: number
  readonly payload_digest?: string
  readonly members?: readonly Pick<Member, 'id' | 'name' | 'role' | 'addr' | 'status'>[]
  readonly more_members?: number
  readonly origin?: string
  readonly via?: string
  readonly handled: readonly {
    readonly handler: string
    readonly outcome: 'ok' | 'failed' | 'timeout' | 'dropped' | 'refused'
    readonly ms: number
    readonly error?: string
  }[]
}

export type Change = {
  readonly type: 'member-join' | 'member-leave' | 'member-failed' | 'member-update' | 'member-reap'
  readonly member: Member
}

/**
 * A message of the stream. `reset`: part of `topic` is lost, so read it again. `id`: where a later
 * stream can go on.
 */
export type StreamMessage =
  | { type: 'catalog'; id: string; stale: boolean; changes: readonly Change[] }
  | { type: 'event'; id: string; event: EventRecord }
  | { type: 'reset'; id: string; topic: 'catalog' | 'events' }

export type StreamOptions = {
  topics?: readonly ('catalog' | 'events')[]
  /** Goes on after this id; else it begins now. */
  after?: string
  signal?: AbortSignal
}

export type AskOptions = HandlerAskOptions & { signal?: AbortSignal }

export type ConnectOptions = {
  /** The node's control socket. */
  socketPath?: string
  /** Where the API is; `http://127.0.0.1:7380`, for programs in a child, when nothing is given. */
  baseUrl?: string
  /** For a published API. */
  token?: string
  /** Another node, by name or member id: reading calls are passed on to it, others are refused. */
  node?: string
  /**
   * How long a call waits for an answer, in ms; 10 s when absent. Queries and watches have
   * limits of their own.
   */
  timeoutMs?: number
}
