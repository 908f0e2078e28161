import { PEER_PORT } from '../catalog/tags.ts'
import type { EventRecord, Member, NodeStatus, Service } from '../client/api-types.ts'
import type { Moment } from '../past/moments.ts'
import type { ShownService } from '../placement/shown.ts'
import type { ShownHosts } from '../placement/shown-hosts.ts'

/** What the nodes have answered. */
export type Known = {
  /** The member that is asked. */
  self: string
  members: readonly Member[]
  /** Of each role the oldest first. */
  serving: readonly Service[]
  /** By member: the last answer, and why there is no newer one. */
  nodes: Map<string, { status?: NodeStatus | undefined; problem?: string }>
  events: readonly EventRecord[]
  hosts?: ShownHosts | undefined
  services?: readonly ShownService[] | undefined
  /** Why these two may be out of date. */
  workProblem?: string | undefined
  moments: readonly Moment[]
}

export const nothingKnown = (): Known => ({
  self: '',
  members: [],
  serving: [],
  nodes: new Map(),
  events: [],
  moments: [],
})

export const isAlive = ({ status }: Member): boolean => status === 'alive'

/** The id of the host whose node it is. */
export const hostIdOf = ({ tags }: Member): string | undefined => tags['work']

export const startOf = ({ tags }: Member): number => Number(tags['timestamp']) * 1000

/** The live nodes of hosts, oldest first. */
export const hostMembers = ({ members }: Known): Member[] =>
  members.filter((one) => isAlive(one) && hostIdOf(one)).sort((a, b) => startOf(a) - startOf(b))

/** Who is asked about services. */
export const hostToAsk = (known: Known): Member | undefined => {
  const all = hostMembers(known)
  const answering = all.find(({ id }) => !known.nodes.get(id)?.problem)
  return all.find(({ id }) => id === known.self) ?? answering ?? all[0]
}

/** The address of a member's machine; empty where the cluster is on one engine. */
export const machineOf = ({ id, addr }: Member, { self, nodes }: Known): string => {
  const own = nodes.get(self)?.status
  if ((nodes.get(id)?.status ?? own)?.reach === 'hosts') return addr
  return own?.reach === 'hosts' ? own.serf_ip : ''
}

/** The node of a host goes by the host's name. */
export const nameOf = (member: Member, { hosts }: Known): string =>
  hosts?.hosts.find(({ id }) => id === hostIdOf(member))?.name ?? member.name

export const peerPortOf = ({ tags }: Member): number => Number(tags['peer_port'] ?? PEER_PORT)

/** Gossip, the peer channel and the forwarder are nothing for a browser. */
export const isOwnPort = (member: Member, port: number): boolean =>
  [member.port, peerPortOf(member), Number(member.tags['fwd'])].includes(port)
