// Plain types, so that the package needs no dependencies. test/api/client/types.test.ts holds them
// equal to the server's schemas.

import type {
  HandlerAskOptions,
  HandlerChild,
  HandlerMember,
  HandlerReplica,
  HandlerService,
  HandlerSubject,
  ServiceEventName,
} from './handler-types.ts'

/** A member of the cluster. `refused` names an invalid field, because of which its service is not listed. */
export type Member = HandlerMember & { readonly refused?: string }

/** The service of a live member. */
export type Service = HandlerService

/** A snapshot of members or services. `stale`: Serf is not responding, and this is the last known state. */
export type Members = { index: string; stale: boolean; self: string; members: readonly Member[] }
export type Services = { index: string; stale: boolean; services: readonly Service[] }

/** A replica of a Compose service. */
export type Replica = HandlerReplica

/** The Compose services and their replicas. `stale`: no host is responding, and this is the last known state. */
export type Replicas = {
  index: string
  stale: boolean
  services: readonly {
    readonly project: string
    readonly name: string
    readonly wanted: number
    readonly ready: number
    /** The name by which children reach it. Absent if nodes must not connect to it. */
    readonly dns_name?: string
  }[]
  replicas: readonly Replica[]
}

/** What a name in the hosts file resolves to. `forwarded`: the address belongs to the node's proxy. */
export type Name = {
  readonly name: string
  readonly ip: string
  readonly forwarded: boolean
  /** The member names of the backends. */
  readonly members: readonly string[]
}

/** The leader of a role. `epoch` grows with each claim; without it, the leader is merely the oldest member. */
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
  /** Present while it keeps crashing, also when it runs between two crashes. */
  readonly crash_loop?: { readonly crashes: number; readonly last_exit_at: string }
  /** Its engine does not answer, so `state` may be out of date. */
  readonly unconfirmed?: boolean
  /** A replica still runs, but its host has begun a requested restart. */
  readonly restarting?: boolean
  /** The kind of `last_reason`, such as `exit` or `hook`. More may be added. */
  readonly reason_code?: string
  readonly next_try?: string
  readonly waiting_for?: readonly string[]
  /** The last lines that the child logged before it failed. */
  readonly last_lines?: readonly string[]
  /** In the states `done`, `failed` and `stopped`, unless it has never run. */
  readonly exit_code?: number
  /** A replica in one of those states has no container. */
  readonly no_container?: boolean
  /** `serfnode compose rm` has removed the replica. */
  readonly removed?: boolean
  /** Absent if the child is not running or has no health check. */
  readonly health?: {
    readonly status: 'starting' | 'healthy' | 'unhealthy'
    readonly since: string
    /** The output of the last failed check. */
    readonly output?: string
  }
  readonly warnings: readonly string[]
}

/** How much of the cluster a node sees. `since` is when a member was last seen, in ISO 8601. */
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

/** The epochs of the gossip keys that a node holds. `kept_for`: members that still need older ones. */
export type Keys = {
  /** The epoch in use. */
  readonly epoch: number
  readonly epochs: readonly number[]
  readonly members: number
  readonly kept_for: readonly string[]
}

/** The status of a node. `service_ip` is absent while its service is hidden. */
export type NodeStatus = {
  readonly index: string
  readonly id: string
  readonly name: string
  readonly role: string
  /** The address of its service, even while that is hidden. Older nodes do not send it. */
  readonly address?: string
  readonly cluster: string
  readonly version: string
  /** Where it is reachable from: its own Docker engine, or every host of the cluster. */
  readonly reach: 'engine' | 'hosts'
  /** The container that publishes the ports that the node has not published itself. */
  readonly relay?: string
  /** The roles and services that its children need or want, if any. */
  readonly needs?: readonly string[]
  readonly phase: 'waiting' | 'joining' | 'up' | 'drained' | 'stopping'
  readonly ports: Readonly<Record<string, readonly string[]>>
  readonly serf_ip: string
  readonly serf_port: string
  readonly service_ip?: string
  readonly service_port: string
  readonly timestamp: string
  /** The port at which other nodes reach its peer channel, if it has one. */
  readonly peer_port?: string
  /** The epoch of the gossip key; absent if it is 0. */
  readonly epoch?: string
  readonly warnings: readonly string[]
  /** What to do about the warnings. */
  readonly steps?: readonly {
    readonly text: string
    readonly command?: string
    readonly is_local?: boolean
    readonly warning?: string
  }[]
  /** Absent until the node's first partition check. */
  readonly partition?: Partition
  readonly children: readonly Child[]
}

/** Whether the node reaches the peer channel of another member. `none`: the member has no peer channel. */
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
    | ServiceEventName
  readonly name?: string
  readonly ltime?: number
  readonly payload?: string
  /** Replaces `payload` if the bytes are not UTF-8. */
  readonly payload_base64?: string
  /** The size of a large event, whose payload is at `/v1/bodies/<payload_digest>`. */
  readonly payload_bytes?: number
  readonly payload_digest?: string
  readonly members?: readonly Pick<Member, 'id' | 'name' | 'role' | 'addr' | 'status'>[]
  readonly more_members?: number
  readonly subjects?: readonly HandlerSubject[]
  readonly more_subjects?: number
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
 * A message of the stream. `reset` means that messages of `topic` were lost, so read it again. Pass
 * `id` as `after` to resume. `replicas` has those that changed, or all of them if it is `complete`.
 */
export type StreamMessage =
  | { type: 'catalog'; id: string; stale: boolean; changes: readonly Change[] }
  | { type: 'event'; id: string; event: EventRecord }
  | {
      type: 'replicas'
      id: string
      complete: boolean
      replicas: readonly Replica[]
      removed: readonly string[]
    }
  | { type: 'reset'; id: string; topic: 'catalog' | 'events' }

export type StreamOptions = {
  /** By default the first two. */
  topics?: readonly ('catalog' | 'events' | 'replicas')[]
  /** Resumes after this message id. By default the stream starts now. */
  after?: string
  signal?: AbortSignal
}

export type AskOptions = HandlerAskOptions & { signal?: AbortSignal }

export type ConnectOptions = {
  /** The node's control socket. */
  socketPath?: string
  /** The URL of the API. Default: `SERFNODE_API_URL` in a replica, and `http://127.0.0.1:7380` in a child. */
  baseUrl?: string
  /** For a published API. */
  token?: string
  /** Another node, by name or member id. Reading calls are forwarded to it, and others are refused. */
  node?: string
  /** How long a call waits for a response, in ms. Default: 10 s. Queries and watches have their own limits. */
  timeoutMs?: number
}
