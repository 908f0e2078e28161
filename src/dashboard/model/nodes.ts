import type { Member, Service } from '../../api/client/api-types.ts'
import {
  type ClusterData,
  getHostId,
  isAlive,
  isInternalPort,
  startTimeMs,
} from '../cluster-data.ts'
import type { DashboardItem, PortLink } from '../protocol.ts'
import {
  CHECK_MACHINE,
  causedBy,
  containerFacts,
  containerItemStatus,
  groupBy,
  type ItemStatus,
  memberProblem,
  oldestProblem,
  type StatusTimes,
  toFacts,
  warningStatus,
} from './item-status.ts'

const MOST_PORTS = 20

/** The members that are shown as nodes. One that failed and is back under its name is one node. */
export const visibleMembers = ({ self, members, nodes, hosts }: ClusterData): Member[] => {
  const listed = new Set(members.map(({ id }) => id))
  // Serf may have forgotten those that the node still misses.
  const missed = (nodes.get(self)?.status?.partition?.missing ?? [])
    .filter(({ id }) => !listed.has(id) && !hosts?.hosts.some(({ member }) => member === id))
    .map(
      ({ id, name, role }): Member => ({
        id,
        name,
        role,
        addr: '',
        port: 0,
        status: 'failed',
        tags: {},
      }),
    )
  return [...groupBy([...members, ...missed], ({ name }) => [name]).values()]
    .flatMap((same) =>
      same.some(isAlive)
        ? same.filter(isAlive)
        : same.sort((a, b) => startTimeMs(b) - startTimeMs(a)).slice(0, 1),
    )
    .filter((one) => one.status !== 'left' && !(hosts && getHostId(one)))
}

const nodeLook = (
  member: Member,
  known: ClusterData,
  children: readonly DashboardItem[],
): ItemStatus => {
  const { phase = 'up', warnings = [] } = known.nodes.get(member.id)?.status ?? {}
  const worst = oldestProblem(children)
  if (member.status === 'leaving') return { level: 'busy', state: 'is leaving' }
  if (phase !== 'up') return { level: phase === 'drained' ? 'off' : 'busy', state: `is ${phase}` }
  if (worst)
    return {
      level: worst.level,
      state: member.tags['service'] ? 'works in part' : 'does not serve',
      ...causedBy(worst),
    }
  if (children.some(({ level }) => level === 'busy')) return { level: 'busy', state: 'is starting' }
  return (
    warningStatus(warnings, known) ?? {
      level: 'ok',
      state: 'is up',
      since: new Date(startTimeMs(member)).toJSON() ?? undefined,
    }
  )
}

const portsOf = ({ ports, service_ip }: Service): PortLink[] =>
  Object.entries(ports)
    .flatMap(([port, [at]]) =>
      port.endsWith('/tcp') && at
        ? { label: `port ${Number.parseInt(port, 10)}`, host: service_ip, port: Number(at) }
        : [],
    )
    .slice(0, MOST_PORTS)

const roleItem = (
  role: string,
  nodes: readonly DashboardItem[],
  serving: readonly string[],
): DashboardItem => {
  const worst = oldestProblem(nodes)
  const level = serving.length > 0 ? (worst ? 'warn' : 'ok') : worst ? 'down' : 'off'
  return {
    id: `role/${role}`,
    kind: 'role',
    name: role,
    level,
    ...(worst && causedBy(worst)),
    state: nodes.length > 0 ? `has ${serving.length} of ${nodes.length} ready` : 'has no node',
    parts: nodes.map(({ id }) => id),
    needs: [...new Set(nodes.flatMap(({ needs = [] }) => needs))],
    names: [
      { name: role, to: serving.slice(0, 1) },
      { name: `all.${role}`, to: serving },
    ],
  }
}

/** Nodes with their children, and their roles. */
export const nodeItems = (
  known: ClusterData,
  { troubled, clock }: StatusTimes,
  hostOf: (member: Member) => DashboardItem,
): DashboardItem[] => {
  const services = new Map(known.serving.map((one) => [one.id, one]))
  const [ids, taken] = [new Map<string, string>(), new Set<string>()]
  const items = visibleMembers(known).flatMap((member): DashboardItem[] => {
    // By name, so that its page stays when it is restarted.
    const key = taken.has(member.name) ? member.id : member.name
    const id = `node/${key}`
    taken.add(key)
    ids.set(member.id, id)
    const { status } = known.nodes.get(member.id) ?? {}
    const [host, service, trouble] = [
      hostOf(member),
      services.get(member.id),
      memberProblem(member, known),
    ]
    const isThere = status !== undefined && isAlive(member)
    const shared = {
      where: host.name,
      ports: service ? portsOf(service).filter(({ port }) => !isInternalPort(member, port)) : [],
    }
    const children = (status?.children ?? []).map(
      (child): DashboardItem => ({
        id: `child/${key}/${child.name}`,
        kind: 'child',
        name: child.name,
        parents: [id],
        ...shared,
        ...(isThere
          ? containerItemStatus(child, troubled.get(`child/${key}/${child.name}`), clock)
          : { level: 'off', state: 'cannot be seen' }),
        facts: toFacts({ Image: child.image, ...containerFacts(child) }),
        lines: child.last_lines,
        ...(isThere && {
          verbs: ['restart'],
          source: { member: member.id, child: child.name, usage: child.name },
        }),
      }),
    )
    const node: DashboardItem = {
      id,
      kind: 'node',
      name: member.name,
      parts: children.map((one) => one.id),
      ...shared,
      ...(trouble
        ? { ...trouble, since: trouble.since ?? troubled.get(id) }
        : nodeLook(member, known, children)),
      ...(trouble?.advice === CHECK_MACHINE &&
        host.level !== 'down' && {
          advice: `Start its container on ${host.name} again; serfnode ps names it. If it is gone for good, run in any node: serf force-leave ${member.id}`,
        }),
      parents: [...(member.role === 'no_role' ? [] : [`role/${member.role}`]), host.id],
      needs: (status?.needs ?? []).map((role) => `role/${role}`),
      facts: toFacts({
        Member: member.id,
        Address: member.addr,
        Serfnode: status?.version,
        Warnings: status?.warnings.join('; '),
      }),
      ...(isThere && {
        verbs: [status.phase === 'drained' ? 'undrain' : 'drain'],
        source: { member: member.id, usage: '' },
      }),
    }
    return [node, ...children]
  })
  const ofRole = groupBy(items, ({ parents = [] }) =>
    parents.filter((id) => id.startsWith('role/')),
  )
  const serving = groupBy(known.serving, ({ role }) => [`role/${role}`])
  const roles = [...new Set([...ofRole.keys(), ...items.flatMap(({ needs = [] }) => needs)])].map(
    (id) =>
      roleItem(
        id.slice('role/'.length),
        ofRole.get(id) ?? [],
        (serving.get(id) ?? []).flatMap((one) => ids.get(one.id) ?? []),
      ),
  )
  return [...items, ...roles]
}
