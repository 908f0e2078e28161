import { sumBy } from 'es-toolkit'
import { hostDisplayState, UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { groupBy } from '../../lib/group-by.ts'
import { splitHostPort } from '../../lib/net.ts'
import { replicaKey, serviceKeyOf, toServiceKey } from '../../lib/replica-key.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { UNKNOWN } from '../../spec/task/task-state.ts'
import {
  diagnoseReplica,
  isHostReporting,
  type ReplicaDiagnosis,
} from '../../views/diagnosis/replica-diagnosis.ts'
import type { HostView, ReplicaView } from '../../views/placement-view.ts'
import type { VersionView } from '../../views/replica-details.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { hostState } from '../../views/text/machines.ts'
import { formatRelease, releaseId } from '../../views/text/release-id.ts'
import { replicaName } from '../../views/text/replica-labels.ts'
import { machineAddress } from '../cluster-data.ts'
import type { DashboardItem, PortLink } from '../protocol.ts'
import { custodyFacts, findStandby, listCustodySteps } from './custody.ts'
import type { ModelContext } from './faults.ts'
import {
  containerFacts,
  containerItemStatus,
  type ItemStatus,
  statePhrase,
  toFacts,
  toSteps,
} from './item-status.ts'
import { serviceStatus } from './service-status.ts'
import { listServiceUrls } from './urls.ts'

const MAX_UNFIT_HOSTS = 5

export const isUnreachable = (host: HostView): boolean => hostDisplayState(host) === UNREACHABLE

export const replicaId = ({ project, service, number, only }: ReplicaView): string =>
  `replica/${project}/${service}/${number}${only ? `/${only}` : ''}`

/** The items of Compose services and their replicas. */
export const serviceItems = (context: ModelContext): DashboardItem[] => {
  const { data, machine } = context
  const releases = groupBy(data.releases ?? [], ({ project, service }) => [
    toServiceKey(project, service),
  ])
  const hosts = new Map(data.hosts?.hosts.map((host) => [host.id, host]))
  const queried = data.members.find(({ id }) => id === hosts.get(data.hosts?.self ?? '')?.member)
  const portHost = (queried && machineAddress(queried, data)) || machine
  const replicasByService = groupBy(data.hosts?.replicas ?? [], ({ project, service }) => [
    toServiceKey(project, service),
  ])
  return (data.services ?? []).flatMap((service) => {
    const ports = portLinks(service, portHost)
    const replicas = replicasByService.get(serviceKeyOf(service)) ?? []
    const parts = replicas.map((replica) => ({
      ...adaptToJob(replicaItem(replica, hosts, context), service),
      ports,
    }))
    const item = serviceItem(service, replicas, parts, context)
    if (service.project === INGRESS_PROJECT) return [item, ...parts]
    return [{ ...item, ports, releases: releases.get(item.name) }, ...parts]
  })
}

/** A failed run is no outage, and a scheduled one cannot be restarted. */
const adaptToJob = (replica: DashboardItem, { run, schedule }: ServiceView): DashboardItem => ({
  ...replica,
  ...((run || schedule) && replica.level === 'down' && { level: 'warn' }),
  ...(schedule && { verbs: [], steps: undefined }),
})

const portLinks = ({ open_at }: ServiceView, machine: string | undefined): PortLink[] =>
  open_at.map(({ port, at, protocol }) => ({
    label: protocol ? `port ${port}/${protocol}` : `port ${port}`,
    ...(protocol && { protocol }),
    ...(at.includes(':') ? splitHostPort(at) : { host: machine, port: Number(at) }),
  }))

const replicaItem = (
  replica: ReplicaView,
  hosts: ReadonlyMap<string, HostView>,
  context: ModelContext,
): DashboardItem => {
  const { project, service, number, image, pending, why, stuck, unfit } = replica
  const diagnosis = diagnoseReplica(replica, [...hosts.values()])
  const { host, status, successor } = diagnosis
  const source =
    host && status && isHostReporting(host)
      ? { member: host.member, child: status.name, usage: replicaKey({ project, service, number }) }
      : undefined
  const rejections = Object.entries(unfit)
    .slice(0, MAX_UNFIT_HOSTS)
    .map(([id, reason]) => `${hosts.get(id)?.name} ${reason}`)
  return {
    id: replicaId(replica),
    kind: 'replica',
    name: replicaName(replica),
    source,
    ...replicaStatus(replica, diagnosis, context),
    where: host?.name,
    parents: [`service/${project}/${service}`, ...(host ? [`host/${host.id}`] : [])],
    facts: toFacts({
      Role: replica.primary !== undefined && (replica.primary ? 'primary' : 'secondary'),
      Image: image,
      Release: releaseId(replica),
      'Pending update': pending && formatVersion(pending),
      'Update waits for': pending && successor?.waitingFor?.join(', '),
      'Why there': why,
      Stays: status && stuck,
      'Why not elsewhere': rejections.join('; '),
      ...(status && containerFacts(status)),
    }),
    restarts: status?.restarts,
    lines: status?.last_lines,
    verbs: source ? ['restart'] : [],
  }
}

const replicaStatus = (
  replica: ReplicaView,
  { state, host, status }: ReplicaDiagnosis,
  { problemStarts, faults, data }: ModelContext,
): ItemStatus => {
  const { stuck, steps } = replica
  const since = problemStarts.get(replicaId(replica))
  if (host && state === UNKNOWN && !status) {
    return {
      level: 'down',
      reason:
        stuck ?? `its host ${statePhrase(hostState({ hosts: [], members: data.members }, host))}`,
      state: statePhrase(state),
      since: problemStarts.get(`host/${host.id}`) ?? since,
      steps: faults.get(`host/${host.id}`)?.[0]?.steps ?? steps,
    }
  }
  if (status) {
    const own = { ...containerItemStatus(status, since, state), ...(steps && { steps }) }
    return replica.copy_of ? { ...own, ...copyStatus(replica, own) } : own
  }
  if (state === 'running') return { level: 'ok', state: statePhrase(state) }
  const reason = stuck?.replace('is stopped while ', '')
  if (state === 'stopped') return { level: 'warn', state: statePhrase(state), reason }
  if (!stuck) return { level: 'busy', state: statePhrase(state) }
  return {
    level: 'down',
    state: statePhrase(state),
    reason: stuck,
    since,
    steps: steps ?? toSteps('Add or undrain a host that fits, or change the Compose file.'),
  }
}

/** The health check of a copy says what it does until it is whole. */
const copyStatus = ({ ready, status }: ReplicaView, { level, reason }: ItemStatus) =>
  ready && level === 'ok'
    ? { state: 'is whole' }
    : { reason: reason ?? (status?.state === 'running' ? status.health?.output : undefined) }

const serviceItem = (
  service: ServiceView,
  replicas: readonly ReplicaView[],
  parts: readonly DashboardItem[],
  context: ModelContext,
): DashboardItem => {
  const { project, schedule } = service
  const isSystem = project === INGRESS_PROJECT
  const previous = isSystem ? undefined : service.previous
  const { hosts, jobs } = context.data
  const isOwn = (entry: { project: string; service: string }): boolean =>
    entry.project === project && entry.service === service.name
  const job = hosts?.jobs?.find(isOwn)
  const restarts = sumBy(parts, (part) => part.restarts ?? 0)
  const name = toServiceKey(project, service.name)
  const backends = replicas.filter(
    ({ ready, status, primary }) => primary ?? (ready && status?.state !== 'done'),
  )
  const primary = replicas.find((replica) => replica.primary)
  const isGlobal = Boolean(replicas[0]?.only)
  return {
    id: `service/${name}`,
    kind: 'service',
    name,
    lines: service.trouble?.lines,
    ...serviceStatus({ service, replicas, parts, job }, context),
    restarts,
    volume: service.copies_of,
    standby: hosts && findStandby(hosts, name),
    urls: listServiceUrls(hosts?.ingress, service, replicas),
    autoscaler: hosts?.autoscalers?.find(isOwn),
    parts: parts.map(({ id }) => id),
    needs: service.needs.map((dependency) => `service/${project}/${dependency}`),
    names: [{ name: `${service.name}.${project}.serf`, to: backends.map(replicaId) }],
    facts: toFacts({
      'Managed by': isSystem && 'Serfnode, for as long as any service has a URL',
      Image: formatVersion(service),
      'Copies of': service.copies_of,
      Members:
        service.members_needed !== undefined &&
        !service.copies_of &&
        `${service.ready} of ${service.wanted} ready, needs ${service.members_needed}`,
      Primary: service.has_primary !== undefined && (primary ? replicaName(primary) : 'none'),
      Restarts: !schedule && `${restarts}`,
      'Rollback to': !schedule && previous && formatVersion(previous),
      ...(hosts && custodyFacts(hosts, name)),
    }),
    factSteps: hosts && listCustodySteps(hosts, name),
    previous: previous?.version,
    verbs: [
      'restart',
      ...(isGlobal || isSystem || service.copies_of ? [] : (['scale'] as const)),
      ...(previous ? (['rollback'] as const) : []),
    ],
    ...(schedule && {
      verbs: [],
      job: {
        schedule,
        next_run: job?.next_run,
        runs: jobs?.find(isOwn)?.runs ?? [],
        ...(job?.backup && { backup: job.backup }),
      },
    }),
  }
}

const formatVersion = (view: VersionView): string => `${view.image}, ${formatRelease(view)}`
