import { splitHostPort } from '../../lib/net.ts'
import type { HostView, ReplicaView } from '../../scheduler/placement-view.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { type ClusterData, machineAddress } from '../cluster-data.ts'
import type { DashboardItem, PortLink } from '../protocol.ts'
import {
  CHECK_MACHINE,
  causedBy,
  containerFacts,
  containerItemStatus,
  groupBy,
  type ItemStatus,
  joinReasons,
  oldestProblem,
  type StatusTimes,
  toFacts,
} from './item-status.ts'

export const isUnreachable = (host: HostView | undefined): boolean =>
  host?.state === 'gone' || host?.state === 'missing'

export const replicaId = ({ project, service, number, only }: ReplicaView): string =>
  `replica/${project}/${service}/${number}${only ? `/${only}` : ''}`

export const replicaName = ({ project, service, number }: ReplicaView): string =>
  `${project}/${service}.${number}`

const replicaLook = (
  replica: ReplicaView,
  host: HostView | undefined,
  { troubled, clock }: StatusTimes,
): ItemStatus => {
  const { status, stuck, ready } = replica
  const since = troubled.get(replicaId(replica))
  if (host && isUnreachable(host) && status?.state !== 'done') {
    const advice = stuck
      ? `Bring ${host.name} back. If it is lost with its data: serfnode forget ${host.name}`
      : CHECK_MACHINE
    return {
      level: 'down',
      state: stuck ?? `was on ${host.name}, which is missing`,
      since: troubled.get(`host/${host.id}`) ?? since,
      advice,
    }
  }
  if (status)
    return containerItemStatus(
      status.state === 'running' && !ready ? { ...status, state: 'starting' } : status,
      since,
      clock,
    )
  if (!stuck) return { level: 'busy', state: 'is on its way' }
  return {
    level: 'down',
    state: 'runs nowhere',
    reason: stuck,
    since,
    advice: 'Add or undrain a host that fits, or change the Compose file.',
  }
}

const serviceLook = (
  { state, trouble, version }: ServiceView,
  replicas: readonly DashboardItem[],
  { ready, isMoving, since }: { ready: number; isMoving: boolean; since: string | undefined },
): ItemStatus => {
  if (state === 'stopping') return { level: 'busy', state: 'is being removed' }
  const worst = oldestProblem(replicas)
  const some = `has ${ready} of ${replicas.length} ready`
  if (worst && state === 'stopped')
    return { ...causedBy(worst), level: 'warn', state: ready > 0 ? some : 'is stopped' }
  if (worst || state === 'failed') {
    const why = worst ? causedBy(worst) : { reason: trouble?.reason, since: replicas[0]?.since }
    return ready > 0
      ? { level: 'warn', state: some, ...why }
      : { level: 'down', state: 'is down', ...why }
  }
  if (trouble && trouble.version !== version) {
    const advice = 'It was already rolled back. Correct the Compose file, then: serfnode up'
    return {
      level: 'warn',
      state: 'could not be updated',
      reason: joinReasons([trouble.reason, ...trouble.lines.slice(-1).map((line) => `“${line}”`)]),
      since,
      advice,
    }
  }
  if (state === 'updating') return { level: 'busy', state: 'is being updated' }
  if (isMoving) return { level: 'busy', state: 'has replicas on their way' }
  if (replicas.length === 0) return { level: 'off', state: 'is scaled to 0' }
  if (replicas.every(({ level }) => level === 'off')) return { level: 'off', state: 'has finished' }
  return { level: state === 'ready' ? 'ok' : 'busy', state: some }
}

const portsOf = ({ open_at }: ServiceView, machine: string | undefined): PortLink[] =>
  open_at.map(({ port, at }) => ({
    label: `port ${port}`,
    ...(at.includes(':') ? splitHostPort(at) : { host: machine, port: Number(at) }),
  }))

const versionOf = ({ image, version }: Pick<ServiceView, 'image' | 'version'>): string =>
  `${image}, version ${version.slice(0, 6)}`

/** Services of Compose files and their replicas. `machine`: where the engine is. */
export const serviceItems = (
  known: ClusterData,
  times: StatusTimes,
  machine: string | undefined,
): DashboardItem[] => {
  const hosts = new Map(known.hosts?.hosts.map((one) => [one.id, one]))
  const asked = known.members.find(({ id }) => id === hosts.get(known.hosts?.self ?? '')?.member)
  const byService = groupBy(known.hosts?.replicas ?? [], ({ project, service }) => [
    `${project}/${service}`,
  ])

  return (known.services ?? []).flatMap((service) => {
    const { project, previous } = service
    const name = `${project}/${service.name}`
    const ports = portsOf(service, (asked && machineAddress(asked, known)) || machine)
    const all = byService.get(name) ?? []
    const replicas = all.map((replica): DashboardItem => {
      const { status, why, stuck, unfit, number } = replica
      const host = hosts.get(replica.host ?? '')
      const source =
        host && status && !isUnreachable(host)
          ? { member: host.member, child: status.name, usage: `${name}/${number}` }
          : undefined
      const others = Object.entries(unfit)
        .slice(0, 5)
        .map(([id, text]) => `${hosts.get(id)?.name} ${text}`)
      return {
        id: replicaId(replica),
        kind: 'replica',
        name: replicaName(replica),
        ports,
        source,
        ...replicaLook(replica, host, times),
        where: host?.name,
        parents: [`service/${name}`, ...(host ? [`host/${host.id}`] : [])],
        facts: toFacts({
          'Why there': why,
          Stays: status && stuck,
          'Why not elsewhere': others.join('; '),
          ...(status && containerFacts(status)),
        }),
        lines: status?.last_lines,
        verbs: source ? ['restart'] : [],
      }
    })
    const ready = all.filter((one) => one.ready)
    const whole: DashboardItem = {
      id: `service/${name}`,
      kind: 'service',
      name,
      ports,
      lines: service.trouble?.lines,
      ...serviceLook(service, replicas, {
        ready: ready.length,
        isMoving: all.some(({ moving }) => moving),
        since: times.troubled.get(`service/${name}`),
      }),
      parts: replicas.map(({ id }) => id),
      needs: service.needs.map((other) => `service/${project}/${other}`),
      names: [
        {
          name: `${service.name}.${project}.serf`,
          to: ready.filter(({ status }) => status?.state !== 'done').map(replicaId),
        },
      ],
      facts: toFacts({ Image: versionOf(service), 'Rollback to': previous && versionOf(previous) }),
      previous: previous?.version,
      verbs: [
        'restart',
        ...(all[0]?.only ? [] : (['scale'] as const)),
        ...(previous ? (['rollback'] as const) : []),
      ],
    }
    return [whole, ...replicas]
  })
}
