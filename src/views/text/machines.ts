// A machine has one name and one state in text output: those of the host. Its node has another name
// as a member of the cluster (`host-76c618`), which JSON output keeps.

import {
  findMemberHost,
  hostDisplayState,
  machineName,
  type NamedMember,
} from '../../cluster/catalog/display-state.ts'
import type { ClusterProblem } from '../diagnosis/problem.ts'
import type { HostView } from '../placement-view.ts'

/** The hosts of a cluster, and the members among which their nodes are. */
export type Machines = {
  hosts: readonly HostView[]
  members: readonly (NamedMember & { status: string })[]
  /** As the host that was asked diagnoses the cluster. */
  problems?: readonly ClusterProblem[] | undefined
}

export const NO_MACHINES: Machines = { hosts: [], members: [] }

/** The name to print for the member with this id or name. */
export const displayName = ({ hosts, members }: Machines, idOrName: string): string => {
  const member = members.find(({ id, name }) => id === idOrName || name === idOrName)
  return (member && findMemberHost(member, hosts)?.name) ?? idOrName
}

/**
 * If `name` is a host's name and no member's, the name or id of that host's node; otherwise `name`.
 */
export const toMemberName = ({ hosts, members }: Machines, name: string): string => {
  if (members.some((member) => member.id === name || member.name === name)) return name
  const [host, namesake] = hosts.filter((candidate) => candidate.name === name)
  if (!host || namesake) return name
  const node = members.find(({ id }) => id === host.member)
  const isUnique = members.filter((member) => member.name === node?.name).length === 1
  return node && isUnique ? node.name : host.member
}

/** The word to print for a host's state. */
export const hostState = ({ members }: Machines, host: HostView): string =>
  hostDisplayState(host, members.find(({ id }) => id === host.member)?.status)

/** Neither a problem nor a warning: an overloaded host works, only slowly. */
export const listOverloads = (hosts: readonly HostView[]): string[] =>
  hosts.flatMap(({ name, overload }) => (overload ? `${name} is overloaded: ${overload}` : []))

/** The name and phase to print for a node. The node of a drained or degraded host reports itself as `up`. */
export const asMachine = (
  machines: Machines,
  node: { id: string; name: string; phase?: string | undefined },
): { name: string; phase: string | undefined } => {
  const member = machines.members.find(({ id }) => id === node.id) ?? node
  const host = findMemberHost(member, machines.hosts)
  const isImpaired =
    node.phase === 'up' && (host?.state === 'drained' || host?.state === 'degraded')
  return {
    name: host ? machineName(member, machines.hosts) : node.name,
    phase: isImpaired ? hostDisplayState(host) : node.phase,
  }
}

/** Applies `asMachine` to the nodes of a table. */
export const withMachines = <Node extends { id?: string; node: string; phase?: string }>(
  machines: Machines,
  nodes: readonly Node[],
): Node[] =>
  nodes.map((view) => {
    const { name, phase } = asMachine(machines, { ...view, id: view.id ?? '', name: view.node })
    return { ...view, node: name, ...(phase !== undefined && { phase }) }
  })

/** Rewrites a message about a host's node, which has its name or member id, to name the host. */
export const useHostName = (message: string, nodeName: string, hostName: string): string =>
  message.replace(/[\w-]+(?:\.[\w-]+)*/g, (word) =>
    word === nodeName || word.startsWith(`${nodeName}.`) ? hostName : word,
  )
