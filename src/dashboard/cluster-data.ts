import type { EventRecord, Member, NodeStatus, Service } from '../api/client/api-types.ts'
import { machineName } from '../cluster/catalog/display-state.ts'
import { getHostId } from '../cluster/catalog/host-id.ts'
import { PEER_PORT } from '../cluster/catalog/tags.ts'
import type { MachineUsage } from '../history/machine-usage.ts'
import type { TimelineEntry } from '../history/timeline.ts'
import type { PlacementView } from '../views/placement-view.ts'
import type { JobHistoryView } from '../views/policy-views.ts'
import type { Risk } from '../views/schema/risk.ts'
import type { ServiceView } from '../views/service-view.ts'
import type { DashboardAlerts, DashboardRelease } from './protocol.ts'

/** The latest responses of the nodes, from which the dashboard's model is built. */
export type ClusterData = {
  /** The id of the member that the dashboard is connected to. */
  self: string
  members: readonly Member[]
  /** The advertised services of nodes, oldest first within each role. */
  serving: readonly Service[]
  /** By member id: the last status, and why there is no newer one. */
  nodes: Map<string, { status?: NodeStatus | undefined; problem?: string }>
  events: readonly EventRecord[]
  hosts?: PlacementView | undefined
  services?: readonly ServiceView[] | undefined
  /** Why `hosts` and `services` may be out of date. */
  servicesProblem?: string | undefined
  jobs?: readonly JobHistoryView[] | undefined
  alerts?: DashboardAlerts | undefined
  releases?: readonly DashboardRelease[] | undefined
  /** Absent with a single host. */
  risks?: readonly Risk[] | undefined
  /** By `machineAddress`. */
  machines: Map<string, MachineUsage | undefined>
  timeline: readonly TimelineEntry[]
}

export const emptyClusterData = (): ClusterData => ({
  self: '',
  members: [],
  serving: [],
  nodes: new Map(),
  machines: new Map(),
  events: [],
  timeline: [],
})

export const isAlive = ({ status }: Member): boolean => status === 'alive'

export const startTimeMs = ({ tags }: Member): number => Number(tags['timestamp']) * 1000

/** The live nodes of hosts, oldest first. */
export const hostMembers = ({ members }: ClusterData): Member[] =>
  members
    .filter((member) => isAlive(member) && getHostId(member))
    .sort((a, b) => startTimeMs(a) - startTimeMs(b))

/** The host's node that is queried for services and placement. */
export const hostToQuery = (data: ClusterData): Member | undefined => {
  const candidates = hostMembers(data)
  const responsive = candidates.find(({ id }) => !data.nodes.get(id)?.problem)
  return candidates.find(({ id }) => id === data.self) ?? responsive ?? candidates[0]
}

/** The address of a member's machine. Empty if the cluster is on a single engine. */
export const machineAddress = ({ id, addr }: Member, { self, nodes }: ClusterData): string => {
  const local = nodes.get(self)?.status
  if ((nodes.get(id)?.status ?? local)?.reach === 'hosts') return addr
  return local?.reach === 'hosts' ? local.serf_ip : ''
}

export const displayName = (member: Member, { hosts }: ClusterData): string =>
  machineName(member, hosts?.hosts ?? [])

export const getPeerPort = ({ tags }: Member): number => Number(tags['peer_port'] ?? PEER_PORT)

/** The ports of gossip, the peer channel and the proxy, which a browser cannot open. */
export const isInternalPort = (member: Member, port: number): boolean =>
  [member.port, getPeerPort(member), Number(member.tags['fwd'])].includes(port)
