import type { EventRecord, Member, NodeStatus, Service } from '../api/client/api-types.ts'
import { PEER_PORT } from '../cluster/catalog/tags.ts'
import type { TimelineEntry } from '../history/timeline.ts'
import type { PlacementView } from '../scheduler/placement-view.ts'
import type { ServiceView } from '../scheduler/service-view.ts'

/** What the nodes have answered. */
export type ClusterData = {
  /** The member that is asked. */
  self: string
  members: readonly Member[]
  /** Of each role the oldest first. */
  serving: readonly Service[]
  /** By member: the last answer, and why there is no newer one. */
  nodes: Map<string, { status?: NodeStatus | undefined; problem?: string }>
  events: readonly EventRecord[]
  hosts?: PlacementView | undefined
  services?: readonly ServiceView[] | undefined
  /** Why these two may be out of date. */
  workProblem?: string | undefined
  moments: readonly TimelineEntry[]
}

export const emptyClusterData = (): ClusterData => ({
  self: '',
  members: [],
  serving: [],
  nodes: new Map(),
  events: [],
  moments: [],
})

export const isAlive = ({ status }: Member): boolean => status === 'alive'

/** The id of the host whose node it is. */
export const getHostId = ({ tags }: Member): string | undefined => tags['work']

export const startTimeMs = ({ tags }: Member): number => Number(tags['timestamp']) * 1000

/** The live nodes of hosts, oldest first. */
export const hostMembers = ({ members }: ClusterData): Member[] =>
  members
    .filter((one) => isAlive(one) && getHostId(one))
    .sort((a, b) => startTimeMs(a) - startTimeMs(b))

/** Who is asked about services. */
export const hostToQuery = (known: ClusterData): Member | undefined => {
  const all = hostMembers(known)
  const answering = all.find(({ id }) => !known.nodes.get(id)?.problem)
  return all.find(({ id }) => id === known.self) ?? answering ?? all[0]
}

/** The address of a member's machine; empty where the cluster is on one engine. */
export const machineAddress = ({ id, addr }: Member, { self, nodes }: ClusterData): string => {
  const own = nodes.get(self)?.status
  if ((nodes.get(id)?.status ?? own)?.reach === 'hosts') return addr
  return own?.reach === 'hosts' ? own.serf_ip : ''
}

/** The node of a host goes by the host's name. */
export const displayName = (member: Member, { hosts }: ClusterData): string =>
  hosts?.hosts.find(({ id }) => id === getHostId(member))?.name ?? member.name

export const getPeerPort = ({ tags }: Member): number => Number(tags['peer_port'] ?? PEER_PORT)

/** Gossip, the peer channel and the forwarder are nothing for a browser. */
export const isInternalPort = (member: Member, port: number): boolean =>
  [member.port, getPeerPort(member), Number(member.tags['fwd'])].includes(port)
