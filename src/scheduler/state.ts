import type { ReplicaFailure, ReplicaReport } from '../runtime/replicas/replica-report.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'

/** How often each host has changed a service for a person. It shows whether one change knew of another. */
export type VersionVector = Readonly<Record<string, number>>

/** The record `service/PROJECT/NAME`: what people want. Of a removed service only `wishes` stays. */
export type ServiceRecord = {
  spec: ServiceSpec
  wishes: VersionVector
  /** The host on which it was started first, and whose folders it means. */
  home: string
  /** How many replicas its file has, where `scale` has set another number. */
  inFile?: number
  /** All replicas were ready in this version once. */
  isProven?: boolean
  /** What ran well until now; there as long as an update goes on. */
  before?: ServiceSpec
  homeBefore?: string
  /** What ran well before the last update that succeeded. */
  previous?: { spec: ServiceSpec; home: string }
  /** This version was asked for by a rollback. */
  isBack?: boolean
  /** Why the last update was taken back. */
  refused?: ReplicaFailure
  isGoing?: boolean
}

/**
 * A host's word that it runs a replica. `new`: it waits a moment for a better claim. `asleep`: the host was off, and
 * does not know yet whether another one has taken over. `going`: given up, but its container is still there.
 */
export type Claim = {
  phase: 'new' | 'held' | 'asleep' | 'going'
  /** Unix ms, and above that of every claim of this replica that the host knew. The oldest one wins. */
  born: number
  why: string
  /** The sum of the service's wishes, as the host knew them last. */
  wish: number
  copy?: ReplicaReport
}

/** What a host knows of itself. */
export type HostFacts = {
  name: string
  /** The member name of its node, which is another one at each start. */
  member: string
  /** The port at which other hosts reach its replicas. */
  forwarder?: number
  arch: string
  /** Bytes. */
  memory: number
  cpus: number
  engineLabels: Readonly<Record<string, string>>
  /** Names of its volumes, and keys of replicas that have left one without a name. */
  data: readonly string[]
  /** Images that are on their way to it. */
  fetching: readonly string[]
  /** By project: which ports it has opened, or could not. */
  ports: Readonly<Record<string, { of: string; trouble?: string }>>
}

/** The record `host/ID`, which only that host writes. `claims` are by `PROJECT/SERVICE/NUMBER`. */
export type HostRecord = HostFacts & {
  /** It has just started, and takes nothing yet. */
  isWaking: boolean
  /** When it began to use a volume, or the data of a replica; later than any other host before it. */
  used: Readonly<Record<string, number>>
  claims: Readonly<Record<string, Claim>>
}

/** The record `order/ID`: what people want of a host. */
export type HostSpec = {
  isDrained?: boolean
  labels?: Readonly<Record<string, string>>
  /** It was given up: should it come back, its claims up to this birth lose to all others. */
  forgotten?: number
}

/** The record `move/PROJECT/SERVICE/NUMBER`: the claim of this birth is to give way. */
export type MoveRequest = { born: number; to: string }

/** The record `notice/...`: something that people should know, and its time in Unix ms. */
export type ClusterNotice = { text: string; at: number }

/** All that hosts share, each by the rest of its record's key. */
export type ClusterState = {
  services: ReadonlyMap<string, ServiceRecord>
  /** Also those that were removed. */
  projects: ReadonlySet<string>
  hosts: ReadonlyMap<string, HostRecord>
  orders: ReadonlyMap<string, HostSpec>
  moves: ReadonlyMap<string, MoveRequest>
  notices: ReadonlyMap<string, ClusterNotice>
}

export const serviceRevision = ({ wishes }: Pick<ServiceRecord, 'wishes'>): number =>
  Object.values(wishes).reduce((sum, count) => sum + count, 0)

/** What a person goes back to; undefined: there was no other version. */
export const previousVersion = ({
  before,
  homeBefore,
  home,
  previous,
}: ServiceRecord): ServiceRecord['previous'] =>
  before ? { spec: before, home: homeBefore ?? home } : previous

export const hostName = ({ hosts }: Pick<ClusterState, 'hosts'>, id: string): string =>
  hosts.get(id)?.name ?? id

/** `shop/web` of `shop/web/2`. */
export const replicaService = (key: string): string => key.slice(0, key.lastIndexOf('/'))

/** Project and name of `shop/web`. */
export const splitServiceKey = (service: string): [project: string, name: string] => {
  const [project = '', name = ''] = service.split('/')
  return [project, name]
}
