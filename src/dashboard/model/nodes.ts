import type { Member, Service } from '../../api/client/api-types.ts'
import { memberDisplayState } from '../../cluster/catalog/display-state.ts'
import { getHostId } from '../../cluster/catalog/host-id.ts'
import { matchServices } from '../../cluster/catalog/replicas/service-entries.ts'
import { groupBy } from '../../lib/group-by.ts'
import { UNKNOWN } from '../../spec/task/task-state.ts'
import { type ClusterData, isAlive, isInternalPort, startTimeMs } from '../cluster-data.ts'
import type { DashboardItem, PortLink } from '../protocol.ts'
import {
  CHECK_MACHINE,
  causedBy,
  containerFacts,
  containerItemStatus,
  type ItemStatus,
  memberProblem,
  oldestProblem,
  type ProblemStarts,
  statePhrase,
  toFacts,
  warningStatus,
} from './item-status.ts'

const MAX_PORTS = 20

/** The members that are shown as nodes. A node that failed and is back under its name is shown once. */
export const visibleMembers = (data: ClusterData): Member[] =>
  [...groupBy([...data.members, ...reapedMembers(data)], ({ name }) => [name]).values()]
    .flatMap((namesakes) =>
      namesakes.some(isAlive)
        ? namesakes.filter(isAlive)
        : namesakes.sort((a, b) => startTimeMs(b) - startTimeMs(a)).slice(0, 1),
    )
    .filter((member) => member.status !== 'left' && !(data.hosts && getHostId(member)))

/** Members that Serf has dropped from its list, but that the connected node still misses. */
const reapedMembers = ({ self, members, nodes, hosts }: ClusterData): Member[] => {
  const listed = new Set(members.map(({ id }) => id))
  return (nodes.get(self)?.status?.partition?.missing ?? [])
    .filter(({ id }) => !listed.has(id) && !hosts?.hosts.some(({ member }) => member === id))
    .map(({ id, name, role }) => ({
      id,
      name,
      role,
      addr: '',
      port: 0,
      status: 'failed',
      tags: {},
    }))
}

type NodeSubject = {
  /** The part of the item id after `node/`. */
  key: string
  member: Member
  host: DashboardItem
  ports: readonly PortLink[]
}

/** The items of nodes, their children and their roles. */
export const nodeItems = (
  data: ClusterData,
  problemStarts: ProblemStarts,
  findHost: (member: Member) => DashboardItem,
): DashboardItem[] => {
  const services = new Map(data.serving.map((service) => [service.id, service]))
  const itemIds = new Map<string, string>()
  const usedKeys = new Set<string>()
  const items = visibleMembers(data).flatMap((member) => {
    // Keyed by name where possible, so that a node's page survives its restart.
    const key = usedKeys.has(member.name) ? member.id : member.name
    usedKeys.add(key)
    itemIds.set(member.id, `node/${key}`)
    const service = services.get(member.id)
    const ports = service ? portLinks(service, member) : []
    const subject = { key, member, host: findHost(member), ports }
    const children = childItems(subject, data, problemStarts)
    return [nodeItem(subject, children, data, problemStarts), ...children]
  })
  return [...items, ...roleItems(items, itemIds, data)]
}

const portLinks = ({ ports, service_ip }: Service, member: Member): PortLink[] =>
  Object.entries(ports)
    .flatMap(([port, [published]]) =>
      port.endsWith('/tcp') && published
        ? { label: `port ${Number.parseInt(port, 10)}`, host: service_ip, port: Number(published) }
        : [],
    )
    .slice(0, MAX_PORTS)
    .filter(({ port }) => !isInternalPort(member, port))

const childItems = (
  { key, member, host, ports }: NodeSubject,
  data: ClusterData,
  problemStarts: ProblemStarts,
): DashboardItem[] =>
  (data.nodes.get(member.id)?.status?.children ?? []).map((child): DashboardItem => {
    const id = `child/${key}/${child.name}`
    return {
      id,
      kind: 'child',
      name: child.name,
      parents: [`node/${key}`],
      where: host.name,
      ports,
      facts: toFacts({ Image: child.image, ...containerFacts(child) }),
      lines: child.last_lines,
      ...(isAlive(member)
        ? {
            ...containerItemStatus(child, problemStarts.get(id)),
            verbs: ['restart'],
            source: { member: member.id, child: child.name, usage: child.name },
          }
        : { level: 'off', state: statePhrase(UNKNOWN) }),
    }
  })

const nodeItem = (
  { key, member, host, ports }: NodeSubject,
  children: readonly DashboardItem[],
  data: ClusterData,
  problemStarts: ProblemStarts,
): DashboardItem => {
  const id = `node/${key}`
  const status = data.nodes.get(member.id)?.status
  const problem = memberProblem(member, data)
  const isDownOnLiveHost = problem?.steps?.[0]?.text === CHECK_MACHINE && host.level !== 'down'
  return {
    id,
    kind: 'node',
    name: member.name,
    parts: children.map((child) => child.id),
    where: host.name,
    ports,
    ...(problem
      ? { ...problem, since: problem.since ?? problemStarts.get(id) }
      : nodeStatus(member, data, children)),
    ...(isDownOnLiveHost && {
      steps: [
        { text: `start its container on ${host.name} again; for its name`, command: 'serfnode ps' },
        {
          text: 'if it is gone for good, run in any node',
          command: `serf force-leave ${member.id}`,
        },
      ],
    }),
    parents: [...(member.role === 'no_role' ? [] : [`role/${member.role}`]), host.id],
    needs: (status?.needs ?? []).flatMap((name) => dependencyIds(name, data)),
    facts: toFacts({
      Member: member.id,
      Address: member.addr,
      Serfnode: status?.version,
      Warnings: status?.warnings.join('; '),
    }),
    ...(status &&
      isAlive(member) && {
        verbs: [status.phase === 'drained' ? 'undrain' : 'drain'],
        source: { member: member.id, usage: '' },
      }),
  }
}

/** The items that a name in `needs` means: a role, or else the Compose services of that name. */
const dependencyIds = (name: string, { members, services = [] }: ClusterData): string[] => {
  const entries = services.map((service) => ({ service }))
  const ids = matchServices(entries, name).map(
    ({ service }) => `service/${service.project}/${service.name}`,
  )
  const isRole = ids.length === 0 || members.some((node) => node.role === name && isAlive(node))
  return isRole ? [`role/${name}`] : ids
}

const nodeStatus = (
  member: Member,
  data: ClusterData,
  children: readonly DashboardItem[],
): ItemStatus => {
  const { phase = 'up', warnings = [], steps } = data.nodes.get(member.id)?.status ?? {}
  if (member.status === 'leaving') {
    return { level: 'busy', state: `is ${memberDisplayState(member.status)}` }
  }
  if (phase !== 'up') return { level: phase === 'drained' ? 'off' : 'busy', state: `is ${phase}` }
  const failing = oldestProblem(children)
  if (failing) {
    const state = member.tags['service'] ? 'is degraded' : 'is not serving'
    return { level: failing.level, state, ...causedBy(failing) }
  }
  if (children.some(({ level }) => level === 'busy')) return { level: 'busy', state: 'is starting' }
  const since = new Date(startTimeMs(member)).toJSON() ?? undefined
  return warningStatus({ warnings, steps }, data) ?? { level: 'ok', state: 'is up', since }
}

/** One item for each role that a node has or needs. `itemIds` maps member ids to item ids. */
const roleItems = (
  items: readonly DashboardItem[],
  itemIds: ReadonlyMap<string, string>,
  data: ClusterData,
): DashboardItem[] => {
  const isRole = (id: string): boolean => id.startsWith('role/')
  const nodesByRole = groupBy(items, ({ parents = [] }) => parents.filter(isRole))
  const servicesByRole = groupBy(data.serving, ({ role }): string => `role/${role}`)
  const needed = items.flatMap(({ needs = [] }) => needs.filter(isRole))
  const roleIds = new Set([...nodesByRole.keys(), ...needed])
  return [...roleIds].map((id) =>
    roleItem(
      id.slice('role/'.length),
      nodesByRole.get(id) ?? [],
      (servicesByRole.get(id) ?? []).flatMap((service) => itemIds.get(service.id) ?? []),
    ),
  )
}

const roleItem = (
  role: string,
  nodes: readonly DashboardItem[],
  serving: readonly string[],
): DashboardItem => {
  const failing = oldestProblem(nodes)
  const level = serving.length > 0 ? (failing ? 'warn' : 'ok') : failing ? 'down' : 'off'
  return {
    id: `role/${role}`,
    kind: 'role',
    name: role,
    level,
    ...(failing && causedBy(failing)),
    state: nodes.length > 0 ? `has ${serving.length} of ${nodes.length} ready` : 'has no node',
    parts: nodes.map(({ id }) => id),
    needs: [...new Set(nodes.flatMap(({ needs = [] }) => needs))],
    names: [
      { name: role, to: serving.slice(0, 1) },
      { name: `all.${role}`, to: serving },
    ],
  }
}
