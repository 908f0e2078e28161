// What the HTTP API needs from the rest of the node. The agent implements it; tests pass a fake.

import type { Duplex } from 'node:stream'
import type { LocalAddresses } from '../../cluster/catalog/consul/models.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import type { ReplicaSource } from '../../cluster/catalog/replicas/replica-catalog.ts'
import type { RoleDetails, RoleDetailsSource } from '../../cluster/catalog/role-details.ts'
import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import type { PeerRequest, PeerResponse } from '../../cluster/rpc/peer-client.ts'
import type { SecretReply, SecretRequest } from '../../cluster/secret/replace/messages.ts'
import type { ReplacementReport } from '../../cluster/secret/replace/replace-secret.ts'
import type { Kv } from '../../cluster/store/kv.ts'
import type { Table } from '../../cluster/store/table.ts'
import type { EmitEvent, EventHistory, RunQuery } from '../../events/bus/types.ts'
import type { HandlerReport } from '../../events/handlers/types.ts'
import type { MachineUsage } from '../../history/machine-usage.ts'
import type { UsageHistory, UsageReading } from '../../history/usage.ts'
import type { ApiBody } from '../schema/components.ts'
import type { ProjectsApi } from './projects-api.ts'

export type NodeView = Omit<ApiBody<'Node'>, 'index'>

export type LogLineView = Exclude<ApiBody<'LogLine'>, { error: unknown }>

export type LogsRequest = { tail: number; follow: boolean; signal: AbortSignal }

export type ChannelView = ApiBody<'Channels'>['channels'][number]

export type KeysView = ApiBody<'Keys'>

/** Yields after each change, until `signal` aborts. */
export type ChangeSource = { changes(signal: AbortSignal): AsyncIterable<unknown> }

export type NodeApi = {
  /** Word characters that differ for each agent process, so that indexes are never reused. */
  instanceId: string
  catalog: ChangeSource & { snapshot(): CatalogSnapshot }
  replicas: ReplicaSource
  roleDetails: RoleDetailsSource & { own(): RoleDetails | undefined }
  /** False while a node that has just started lacks the members, or the replicas of a live host. */
  isCatalogComplete(): boolean
  addresses: LocalAddresses
  node: ChangeSource & {
    /** Returns the same object as long as nothing changes. */
    status(): NodeView
  }
  /** Each method rejects with SerfnodeError: `not-found`, `conflict`, or the engine's error. */
  children: {
    logs(name: string, options: LogsRequest): Promise<AsyncIterable<LogLineView>>
    restart(name: string): Promise<void>
    stop(name: string): Promise<void>
    start(name: string): Promise<void>
  }
  /** The output of the node's own container. Rejects like `children.logs`. */
  logs(options: LogsRequest): Promise<AsyncIterable<LogLineView>>
  events: {
    raise: EmitEvent
    ask: RunQuery
    history: EventHistory
    /** Since the agent started; for the metrics. */
    counts(): { raised: number; refused: number; queries: number }
    /** The payload of a large event; undefined if it is unknown or has expired. */
    body(digest: string): Buffer | undefined
  }
  /** The other nodes, over the peer channel. */
  peers: {
    /** Rejects with PeerError. */
    get(member: Member, request: PeerRequest): Promise<PeerResponse>
    channels(): readonly ChannelView[]
    /** The number of connections that failed to authenticate as members of this cluster. */
    refused(): number
  }
  /** Fails with SerfnodeError: `conflict` if the cluster has no secret, `keys` temporarily. */
  trust: {
    keys(): KeysView
    rotate(signal: AbortSignal): Promise<KeysView>
    replaceSecret(exclude: readonly string[]): Promise<ReplacementReport>
    /** Switches to the later secret in this token. */
    rejoin(token: string): Promise<void>
    answerSecretRequest(request: SecretRequest): Promise<SecretReply>
    /** Packets and joins that Serf has refused since the agent started, by reason. */
    refused(): Readonly<Record<string, number>>
  }
  /** Claims the leadership of this node's role. */
  lead(): Promise<ApiBody<'Lead'>>
  drain: { drain(): Promise<void>; undrain(): Promise<void> }
  /** The Compose services; undefined if this node runs none. */
  projects: ProjectsApi | undefined
  /** Connects to what a `CONNECT` names; on another node only if `mayForward`. Undefined if refused. */
  openEngine(target: string, mayForward: boolean): Promise<Duplex | undefined>
  usage(): Promise<UsageHistory>
  machineUsage(): Promise<MachineUsage>
  /** The counters of the node's container and of those that it runs, at most a few seconds old. */
  containerUsage(): Promise<
    readonly Pick<UsageReading, 'name' | 'container' | 'cpuMs' | 'memory'>[]
  >
  kv: Kv
  /** A replicated table, by name. With `peer`: as that member may read it. */
  table(name: string, peer?: string): Pick<Table, 'index' | 'since' | 'changes'> | undefined
  handlers(): readonly HandlerReport[]
  names(): ApiBody<'Names'>['names']
}
