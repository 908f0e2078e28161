import { listLeaders } from '../../cluster/catalog/leader.ts'
import { parseMember } from '../../cluster/catalog/member.ts'
import { countMorePorts } from '../../cluster/catalog/more-ports.ts'
import type { Ports } from '../../cluster/catalog/node-info.ts'
import { decodePorts } from '../../cluster/catalog/ports.ts'
import { type AgentContext, createAgentClient } from '../../connect/api/agent-client.ts'
import type { ConnectContext } from '../../connect/context.ts'
import { openSerf } from '../../connect/open-serf.ts'
import type { SerfMember } from '../../drivers/serf/client.ts'

/** A member as `members --json` prints it: the names of NodeInfo, and Serf's status. */
export type MemberListEntry = {
  id: string
  name: string
  role: string
  status: string
  serf_ip: string
  serf_port: string
  /** Absent while the node has no service. */
  service_ip?: string
  service_port?: string
  ports: Ports
  /** How many ports did not fit into the node's tags; other nodes query it for them. */
  more_ports?: number
  timestamp?: string
  /** Whether the queried node can connect to this member's peer channel; absent if unknown. */
  channel?: string
  /** Present if the member leads its role. */
  leader?: true
  /** The epoch of its claim to lead; absent if it leads as the oldest member, or not at all. */
  epoch?: number
  /** The name of an invalid field; the service of such a member is ignored. */
  refused?: string
}

const CHANNELS_TIMEOUT_MS = 2_000

/** Converts a member of Serf's list. Every string is safe to print. */
export const toMemberView = (serfMember: SerfMember): MemberListEntry => {
  const { member } = parseMember(serfMember)
  const { tags } = member
  const more_ports = countMorePorts(tags)
  return {
    id: member.id,
    name: member.name,
    role: member.role,
    status: member.status,
    serf_ip: tags['ip'] ?? member.addr,
    serf_port: tags['serf_port'] ?? String(member.port),
    ...(tags['service'] && { service_ip: tags['service'] }),
    ...(tags['service_port'] && { service_port: tags['service_port'] }),
    ports: decodePorts(tags['ports'] ?? '') ?? {},
    ...(more_ports > 0 && { more_ports }),
    ...(tags['timestamp'] && { timestamp: tags['timestamp'] }),
    ...(member.refused && { refused: member.refused }),
  }
}

/** The extra fields of the members that lead a role, by id. */
const findLeaders = (memberList: readonly SerfMember[]) => {
  const parsed = memberList.map(parseMember)
  const services = parsed.flatMap(({ service }) => service ?? [])
  const leaders = listLeaders({ members: parsed.map(({ member }) => member), services })
  return new Map(
    leaders.map(({ service, epoch }) => [
      service.id,
      { leader: true as const, ...(epoch !== undefined && { epoch }) },
    ]),
  )
}

export const byRoleAndName = (a: MemberListEntry, b: MemberListEntry): number =>
  a.role === b.role ? (a.name < b.name ? -1 : 1) : a.role < b.role ? -1 : 1

/** Inside a node: the members as its Serf sees them. `status` is one of Serf's. */
export const listMembers = async (
  { role, status }: { role: string | undefined; status: string | undefined },
  context: ConnectContext,
): Promise<{ entries: MemberListEntry[]; hasAgentAnswered: boolean }> => {
  using serf = await openSerf(context)
  const [memberList, channels] = await Promise.all([serf.members(), fetchChannelStates(context)])
  const leaders = findLeaders(memberList)
  const entries = memberList
    .map(toMemberView)
    .map((entry) => ({ ...entry, ...channels.get(entry.id), ...leaders.get(entry.id) }))
    .filter((entry) => role === undefined || entry.role === role)
    .filter((entry) => status === undefined || entry.status === status)
    .sort(byRoleAndName)
  return { entries, hasAgentAnswered: channels.size > 0 }
}

/** The state of each member's peer channel, by member id; empty if the agent does not answer. */
const fetchChannelStates = async (
  context: AgentContext,
): Promise<Map<string, { channel: string }>> => {
  const agent = createAgentClient(context, 'read the channels', { timeoutMs: CHANNELS_TIMEOUT_MS })
  try {
    const [{ id: self }, { channels }] = await Promise.all([
      agent.get('/v1/node'),
      agent.get('/v1/channels'),
    ])
    // The local node has just answered.
    const local = { id: self, channel: 'ok' }
    return new Map([local, ...channels].map(({ id, channel }) => [id, { channel }]))
  } catch {
    // The member list comes from Serf, and is complete without the agent.
    return new Map()
  }
}
