import { listLeaders } from '../../../cluster/catalog/leader.ts'
import { MEMBER_STATUSES, parseMember } from '../../../cluster/catalog/member.ts'
import { countMorePorts } from '../../../cluster/catalog/more-ports.ts'
import type { Ports } from '../../../cluster/catalog/node-info.ts'
import { decodePorts } from '../../../cluster/catalog/ports.ts'
import type { SerfMember } from '../../../drivers/serf/client.ts'
import { defineCommand, jsonOption, nodeOption, option } from '../../command.ts'
import { formatAge } from '../../input/duration.ts'
import { fetchChannelStates } from '../../local/agent-api.ts'
import { openSerf } from '../../local/open-serf.ts'
import { type Column, renderTable } from '../../output/table.ts'

type Options = { role?: string; status?: string; json?: boolean }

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
  /** How many more the node has than its tags had room for; its neighbours ask it for them. */
  more_ports?: number
  timestamp?: string
  /** Whether the node that was asked can connect to its peer channel; absent: not known. */
  channel?: string
  /** It leads its role; absent: it does not. */
  leader?: true
  /** Of its claim to lead; absent: it leads as the oldest, or not at all. */
  epoch?: number
  /** The field that is not valid; the service of such a member is ignored. */
  refused?: string
}

/** A member of Serf's list, every text safe to print. */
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

/** Ports as people write them: `80`, `8080->80`, `53/udp`; `more` are known by their number only. */
export const formatPorts = (ports: Ports, more = 0): string => {
  const known = Object.entries(ports).flatMap(([key, outside]) => {
    const [inside, protocol] = key.split('/')
    const suffix = protocol === 'tcp' ? '' : `/${protocol}`
    return outside.map((port) => (port === inside ? port : `${port}->${inside}`) + suffix)
  })
  return known.join(', ') + (more > 0 ? ` and ${more} more` : '')
}

/** What is listed of those that lead a role, by id. */
const leading = (all: readonly SerfMember[]) => {
  const read = all.map(parseMember)
  const services = read.flatMap(({ service }) => service ?? [])
  const found = listLeaders({ members: read.map(({ member }) => member), services })
  return new Map(
    found.map(({ service, epoch }) => [
      service.id,
      { leader: true as const, ...(epoch !== undefined && { epoch }) },
    ]),
  )
}

const columns = (nowMs: number): Column<MemberListEntry>[] => [
  { title: 'NAME', value: ({ name }) => name, rank: 0, least: 12 },
  { title: 'ROLE', value: ({ role }) => role, rank: 2, least: 8 },
  {
    title: 'STATUS',
    value: ({ status }) => status,
    style: ({ status }) =>
      status === 'alive' ? 'green' : status === 'failed' ? 'red' : ('dim' as const),
    rank: 1,
    cut: 'never',
  },
  {
    title: 'ADDRESS',
    value: ({ serf_ip, serf_port }) => `${serf_ip}:${serf_port}`,
    rank: 3,
    least: 15,
  },
  {
    title: 'PORTS',
    value: ({ ports, more_ports }) => formatPorts(ports, more_ports),
    rank: 6,
    least: 8,
    cut: 'end',
  },
  {
    title: 'CHANNEL',
    value: ({ channel = '' }) => channel,
    style: ({ channel }) => (channel === 'unreachable' ? 'red' : undefined),
    rank: 5,
    cut: 'never',
    optional: true,
  },
  {
    title: 'AGE',
    value: ({ timestamp }) => (timestamp ? formatAge(nowMs - Number(timestamp) * 1000) : ''),
    rank: 5,
    cut: 'never',
  },
  {
    title: 'NOTE',
    value: ({ refused, service_ip, status, role, epoch }) => {
      if (refused) return `ignored: invalid ${refused}`
      if (epoch !== undefined) return `leads ${role}`
      return service_ip === undefined && status === 'alive' ? 'no service' : ''
    },
    style: ({ epoch }) => (epoch !== undefined ? undefined : 'yellow'),
    rank: 4,
    cut: 'below',
    optional: true,
  },
]

/**
 * For people: without those that left, and those that failed and are back under the same name. `past`
 * counts them in one line.
 */
export const hideFormerMembers = (
  all: readonly MemberListEntry[],
): { current: MemberListEntry[]; past?: string } => {
  const alive = new Set(all.flatMap(({ name, status }) => (status === 'alive' ? name : [])))
  const isBack = ({ name, status }: MemberListEntry): boolean =>
    status === 'failed' && alive.has(name)
  const left = all.filter(({ status }) => status === 'left').length
  const back = all.filter(isBack).length
  const counts = [
    ...(left > 0 ? [`${left} left (--status left)`] : []),
    ...(back > 0 ? [`${back} failed and came back (--status failed)`] : []),
  ]
  return {
    current: all.filter((one) => one.status !== 'left' && !isBack(one)),
    ...(counts.length > 0 && { past: `not listed: ${counts.join(', ')}` }),
  }
}

export const members = defineCommand<Options>({
  summary: 'list the members of the cluster',
  description:
    'Shows the members as one node sees them. Ports are listed once all children of a member run. CHANNEL shows whether this node can connect to the peer channel of the member; plain Serf agents have none. On a terminal, one line counts the members that left, and those that failed and came back under the same name.',
  arguments: [],
  options: [
    option('--role <role>', 'only members of this role'),
    option('--status <status>', 'only members in this state').choices(MEMBER_STATUSES),
    nodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode members', 'all members, as a table'],
    ['serfnode members --role web --status alive --json', 'the live web nodes, for a program'],
  ],
  place: 'node',
  run: async ({ role, status, json }, context) => {
    using serf = await openSerf(context)
    const [all, channels] = await Promise.all([serf.members(), fetchChannelStates(context)])
    const first = leading(all)
    const listed = all
      .map(toMemberView)
      .map((one) => ({
        ...one,
        ...channels.get(one.id),
        ...first.get(one.id),
      }))
      .filter((one) => role === undefined || one.role === role)
      .filter((one) => status === undefined || one.status === status)
      .sort((a, b) => (a.role === b.role ? (a.name < b.name ? -1 : 1) : a.role < b.role ? -1 : 1))
    const { out } = context
    const isForPeople = out.columns !== undefined && status === undefined
    const { current, past } = isForPeople ? hideFormerMembers(listed) : { current: listed }
    if (json) out.line(JSON.stringify(listed, null, 2))
    else out.write(renderTable(columns(Date.now()), current, out))
    if (past !== undefined && !json) out.line(out.paint('dim', past))
    return 0
  },
})
