// The words and names that people read for machines and nodes, in the CLI and on the dashboard.
// Serf, the scheduler and the partition detector each have their own states, and JSON keeps those.
// Inputs are plain strings because a node of another version may report a state that is unknown here.

/** The state of a machine or a node, as people read it. */
type DisplayState =
  | 'up'
  | 'starting'
  | 'degraded'
  | 'drained'
  | 'stopping'
  | 'node-stopped'
  | 'left'
  | 'unreachable'
  | 'unknown'

/** Dead or partitioned away: from the outside the two look the same. */
export const UNREACHABLE = 'unreachable' satisfies DisplayState

/** What naming needs of a host in `GET /v1/hosts`. `member` is the member id of its node. */
type NamedHost = { id: string; name: string; member: string }

type HostState = { state: string; left?: boolean }

/** What naming needs of a member. */
export type NamedMember = { id: string; name: string; tags?: Readonly<Record<string, string>> }

/** The tag in which a host's node advertises the host's id. */
const HOST_ID_TAG = 'work'

const MEMBER_STATES = new Map<string, DisplayState>([
  ['alive', 'up'],
  ['leaving', 'stopping'],
  ['left', 'left'],
  ['failed', UNREACHABLE],
])

const HOST_STATES = new Map<string, DisplayState>([
  ['up', 'up'],
  ['starting', 'starting'],
  ['degraded', 'degraded'],
  ['drained', 'drained'],
  ['missing', UNREACHABLE],
  ['gone', UNREACHABLE],
])

/** The word for Serf's status of a member. */
export const memberDisplayState = (status: string): DisplayState =>
  MEMBER_STATES.get(status) ?? 'unknown'

/**
 * The word for a host's state. The scheduler cannot tell a node that was stopped from a host that
 * died, so pass Serf's status of the host's node if it is known.
 */
export const hostDisplayState = (
  { state, left }: HostState,
  memberStatus?: string,
): DisplayState => {
  if (left) return 'left'
  const word = HOST_STATES.get(state) ?? 'unknown'
  return word === UNREACHABLE && memberStatus === 'left' ? 'node-stopped' : word
}

/** The word for a member that may be a host's node. Unless it has a successor, its host's state counts. */
export const machineDisplayState = (
  member: NamedMember & { status: string },
  hosts: readonly (NamedHost & HostState)[],
): DisplayState => {
  const { id, status } = member
  const host = findMemberHost(member, hosts)
  if (host && status === 'alive') return hostDisplayState(host)
  const isStopped = status === 'left' && host?.member === id && !host.left
  return isStopped ? 'node-stopped' : memberDisplayState(status)
}

/** The host that `member` is the node of. The tag also matches the host's earlier nodes. */
export const findMemberHost = <Host extends NamedHost>(
  { id, tags }: Omit<NamedMember, 'name'>,
  hosts: readonly Host[],
): Host | undefined => hosts.find((host) => host.member === id || host.id === tags?.[HOST_ID_TAG])

/** The name people read: a host's node goes by the host's name (`h3`, not `host-76c618`). */
export const machineName = (member: NamedMember, hosts: readonly NamedHost[]): string =>
  findMemberHost(member, hosts)?.name ?? member.name

/** Whether `member` is the node of a host, so that `machineName` needs the list of hosts. */
export const isHostMember = ({ tags }: Pick<NamedMember, 'tags'>): boolean =>
  tags?.[HOST_ID_TAG] !== undefined
