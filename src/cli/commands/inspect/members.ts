import { machineDisplayState, machineName } from '../../../cluster/catalog/display-state.ts'
import { MEMBER_STATUSES } from '../../../cluster/catalog/member.ts'
import { fetchMachines } from '../../../operations/inspect/fetch-machines.ts'
import {
  byRoleAndName,
  listMembers,
  type MemberListEntry,
} from '../../../operations/inspect/list-members.ts'
import { formatAge } from '../../../spec/units.ts'
import { formatPorts } from '../../../views/text/format.ts'
import { type Machines, NO_MACHINES } from '../../../views/text/machines.ts'
import { defineCommand, jsonOption, nodeOption, option } from '../../command.ts'
import { stateStyle } from '../../output/node-table.ts'
import { type Column, renderTable } from '../../output/table.ts'

type MembersCommandOptions = { role?: string; status?: string; json?: boolean }

/** `--status` takes Serf's statuses, and also the words that the table shows for them. */
const STATUS_BY_WORD: Record<string, string> = {
  up: 'alive',
  stopping: 'leaving',
  unreachable: 'failed',
}

/** A row of the table: the machine's name, and the word for its state. */
type MemberRow = MemberListEntry & { state: string }

export const toMemberRow = (entry: MemberListEntry, { hosts, members }: Machines): MemberRow => {
  const member = { ...members.find(({ id }) => id === entry.id), ...entry }
  return { ...entry, name: machineName(member, hosts), state: machineDisplayState(member, hosts) }
}

const memberColumns = (nowMs: number): Column<MemberRow>[] => [
  { title: 'NAME', value: ({ name }) => name, rank: 0, minWidth: 12 },
  { title: 'ROLE', value: ({ role }) => role, rank: 2, minWidth: 8 },
  {
    title: 'STATUS',
    value: ({ state }) => state,
    style: ({ state }) => stateStyle(state),
    rank: 1,
    overflow: 'never',
  },
  {
    title: 'ADDRESS',
    value: ({ serf_ip, serf_port }) => `${serf_ip}:${serf_port}`,
    rank: 3,
    minWidth: 15,
  },
  {
    title: 'PORTS',
    value: ({ ports, more_ports }) => formatPorts(ports, more_ports),
    rank: 6,
    minWidth: 8,
    overflow: 'end',
  },
  {
    title: 'CHANNEL',
    value: ({ channel = '' }) => channel,
    style: ({ channel }) => (channel === 'unreachable' ? 'red' : undefined),
    rank: 5,
    overflow: 'never',
    optional: true,
  },
  {
    title: 'AGE',
    value: ({ timestamp }) => (timestamp ? formatAge(nowMs - Number(timestamp) * 1000) : ''),
    rank: 5,
    overflow: 'never',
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
    overflow: 'below',
    optional: true,
  },
]

/**
 * Hides the members that left, and unreachable ones that have since restarted under the same name.
 * `footer` counts them.
 */
export const hideFormerMembers = <Entry extends MemberListEntry>(
  memberList: readonly Entry[],
): { current: Entry[]; footer?: string } => {
  const alive = new Set(memberList.flatMap(({ name, status }) => (status === 'alive' ? name : [])))
  const isRestarted = ({ name, status }: MemberListEntry): boolean =>
    status === 'failed' && alive.has(name)
  const left = memberList.filter(({ status }) => status === 'left').length
  const restarted = memberList.filter(isRestarted).length
  const counts = [
    ...(left > 0 ? [`${left} left (--status left)`] : []),
    ...(restarted > 0 ? [`${restarted} restarted since (--status unreachable)`] : []),
  ]
  return {
    current: memberList.filter((member) => member.status !== 'left' && !isRestarted(member)),
    ...(counts.length > 0 && { footer: `not listed: ${counts.join(', ')}` }),
  }
}

export const members = defineCommand<MembersCommandOptions>({
  summary: 'list the members of the cluster',
  description:
    'Shows the members as one node sees them. Ports are listed once all children of a member run. CHANNEL shows whether this node can connect to the peer channel of the member; plain Serf agents have none. On a terminal, one line counts the members that left, and those that restarted under the same name. --json has the statuses of Serf: alive for up, failed for unreachable.',
  arguments: [],
  options: [
    option('--role <role>', 'only members of this role'),
    option('--status <status>', 'only members in this state').choices([
      ...Object.keys(STATUS_BY_WORD),
      ...MEMBER_STATUSES,
    ]),
    nodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode members', 'all members, as a table'],
    ['serfnode members --role web --status up --json', 'the live web nodes, as JSON'],
  ],
  runsIn: 'node',
  run: async ({ role, status, json }, context) => {
    const filter = { role, status: status && (STATUS_BY_WORD[status] ?? status) }
    const { entries, hasAgentAnswered } = await listMembers(filter, context)
    const { out } = context
    if (json) {
      out.print(JSON.stringify(entries, null, 2))
      return 0
    }
    const machines = hasAgentAnswered ? await fetchMachines(context) : NO_MACHINES
    const rows = entries.map((entry) => toMemberRow(entry, machines)).sort(byRoleAndName)
    const hidesFormer = out.columns !== undefined && status === undefined
    const { current, footer } = hidesFormer ? hideFormerMembers(rows) : { current: rows }
    out.write(renderTable(memberColumns(Date.now()), current, out))
    if (footer !== undefined) out.print(out.paint('dim', footer))
    return 0
  },
})
