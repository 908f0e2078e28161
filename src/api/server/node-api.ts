import type { Member } from '../../cluster/catalog/member.ts'
import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import type { Partition } from '../../cluster/partition/partition.ts'
import type { PeerRequest, PeerResponse } from '../../cluster/rpc/peer-client.ts'
import type { Kv } from '../../cluster/store/kv.ts'
import type { Table } from '../../cluster/store/table.ts'
import type { EmitEvent, EventHistory, RunQuery } from '../../events/bus/types.ts'
import type { HandlerReport } from '../../events/handlers/types.ts'
import type { UsageHistory } from '../../history/usage.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { ProjectsApi } from './projects-api.ts'

/** This node as its status tells it; no `service_ip`: the service is hidden. */
export type NodeView = {
  id: string
  name: string
  role: string
  /** Of the service, also while that is hidden. */
  address: string
  cluster: string
  version: string
  /** From where it is reached, and its relay, if it has one; see docs/operate/networking.md. */
  reach: 'engine' | 'hosts'
  relay?: string
  /** The roles that its children need or want; absent: none. */
  needs?: readonly string[]
  phase: string
  ports: Readonly<Record<string, readonly string[]>>
  serf_ip: string
  serf_port: string
  service_ip?: string
  service_port: string
  /** Of its peer channel, as others reach it; absent: it has none. */
  peer_port?: string
  timestamp: string
  warnings: readonly string[]
  /** Absent until the node has looked. */
  partition?: Partition
  children: readonly TaskStatus[]
}

/** A line of a child's output; `time` is when the engine got it. */
export type LogLineView = { time: string; stream: 'stdout' | 'stderr'; line: string }

/** How much of an output is wanted. */
export type LogsRequest = { tail: number; follow: boolean; signal: AbortSignal }

/** Where a name of the hosts file leads from this node. */
export type NameView = {
  name: string
  /** The address that the name stands for. */
  ip: string
  /** The address is that of this node's forwarder. */
  forwarded: boolean
  /** The member names of those who answer. */
  members: readonly string[]
}

/** Whether another member is reached over the peer channel; `none`: it has no such channel. */
export type ChannelView = {
  id: string
  name: string
  channel: 'ok' | 'unreachable' | 'none' | 'unknown'
}

/** Events of this node since the agent started, for the metrics. */
export type EventCounts = { raised: number; refused: number; queries: number }

/** The epochs of the gossip key, and the names of those for whom older ones are kept. */
export type KeysView = {
  epoch: number
  epochs: readonly number[]
  members: number
  kept_for: readonly string[]
}

/** All that HTTP needs of the node; the agent makes it. */
export type NodeApi = {
  /** Word characters; another one in each life of the agent, so that indexes of two lives differ. */
  life: string
  catalog: {
    snapshot(): CatalogSnapshot
    changes(signal: AbortSignal): AsyncIterable<unknown>
  }
  node: {
    /** The same object as long as nothing changes. */
    status(): NodeView
    changes(signal: AbortSignal): AsyncIterable<unknown>
  }
  /** Each rejects with SerfnodeError: `not-found`, `conflict`, or what the engine says. */
  children: {
    logs(name: string, options: LogsRequest): Promise<AsyncIterable<LogLineView>>
    restart(name: string): Promise<void>
    stop(name: string): Promise<void>
    start(name: string): Promise<void>
  }
  /** The node's own output; rejects as those of children. */
  logs(options: LogsRequest): Promise<AsyncIterable<LogLineView>>
  events: {
    raise: EmitEvent
    ask: RunQuery
    history: EventHistory
    counts(): EventCounts
    /** The payload of a large event; undefined when it is not kept (any more). */
    body(digest: string): Buffer | undefined
  }
  /** The other nodes, over the peer channel. */
  peers: {
    /** Rejects with PeerError. */
    get(member: Member, call: PeerRequest): Promise<PeerResponse>
    channels(): readonly ChannelView[]
    /** Connections that did not prove that they are of this cluster. */
    refused(): number
  }
  /** Each fails with SerfnodeError: `conflict` where there is no secret, `keys` for now. */
  trust: {
    keys(): KeysView
    rotate(signal: AbortSignal): Promise<KeysView>
    /** What Serf refused since the agent started, by reason. */
    refused(): Readonly<Record<string, number>>
  }
  /** Has this node lead its role. */
  lead(): Promise<{ role: string; epoch: number }>
  /** Takes this node out of use, and back. */
  drain: { drain(): Promise<void>; undrain(): Promise<void> }
  /** Services of Compose files; absent: this node takes none. */
  projects: ProjectsApi | undefined
  usage(): Promise<UsageHistory>
  kv: Kv
  /** A table that this node shares with others. */
  table(name: string): Table | undefined
  handlers(): readonly HandlerReport[]
  names(): readonly NameView[]
}
