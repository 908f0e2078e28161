// The response of `GET /v1/projects`: the state of each service across all hosts, which `serfnode
// up` waits on. Field names and the values of `state` are part of the HTTP API.
import type { OpenPort, ServicePorts } from '../runtime/ports/port-status.ts'
import type { ProjectPorts } from '../runtime/replicas/published-ports.ts'
import type { ReplicaFailure } from '../runtime/replicas/replica-report.ts'
import { diffSpecs } from '../spec/service/diff-specs.ts'
import type { TaskStatus } from '../spec/task/status.ts'
import { createDependencyChecker, type DependencyChecker } from './dependencies.ts'
import { describeObstacle } from './dependency-obstacles.ts'
import { checkConstraints, DRAINED } from './filters.ts'
import { recallReport } from './jobs/run-reports.ts'
import { hasFailed } from './jobs/run-status.ts'
import type { LivenessMap } from './liveness.ts'
import { findFailedReplica } from './rollout.ts'
import { judgeServicePorts } from './service-ports.ts'
import {
  currentReport,
  groupByService,
  isOwnerUp,
  isStopped,
  isUpToDate,
  type Slot,
  type SlotsByService,
  trustedReport,
} from './slots.ts'
import { type HostRecord, previousVersion, type ServiceRecord, splitServiceKey } from './state.ts'
import { type ClusterView, servicesWithClaims } from './view.ts'

export type ServiceView = {
  project: string
  name: string
  image: string
  version: string
  /** The version that a rollback returns to. */
  previous?: { image: string; version: string; in_place: boolean; differs: readonly string[] }
  /**
   * `updating`: some replicas are not in the desired version yet. `stopped`: manually. `failed`: it
   * makes no progress without help.
   */
  state: 'ready' | 'starting' | 'updating' | 'stopping' | 'stopped' | 'failed'
  /** The desired number of replicas. */
  wanted: number
  /** The number of replicas that receive connections. */
  ready: number
  /** Why the service failed, or why its last update was rolled back. */
  trouble?: ReplicaFailure
  /** The ports that this host publishes, each with its address here: `8080`, `127.0.0.1:8080`. */
  open_at: readonly OpenPort[]
  /** The names of its Compose networks. Absent on the legacy network. */
  networks?: readonly string[]
  /** The services of the same project that it depends on. */
  needs: readonly string[]
  /** Those of them with `restart: true`. */
  restarts_with?: readonly string[]
  /** Those of them that it starts without, because they are absent, or optional and have failed. */
  skips?: readonly { service: string; reason: string }[]
  /** Those of them that meet `service_healthy` without a health check. */
  unchecked?: readonly string[]
  /** For a job: the id of the run that the last `serfnode up` asked for. */
  run?: string
  /** `version` is that of the replica's newest container. An older node does not send it. */
  replicas: readonly (TaskStatus & { version?: string })[]
}

type ServiceStatus = Pick<ServiceView, 'state' | 'trouble'>

type StatusContext = {
  view: ClusterView
  slotsByService: SlotsByService
  liveHosts: readonly (readonly [id: string, host: HostRecord])[]
  /** The keys of the services that have a container which is being removed. */
  releasing: ReadonlySet<string>
  legacyPorts: ReadonlyMap<string, ProjectPorts>
  localPorts: ReadonlyMap<string, ServicePorts>
  dependencies: DependencyChecker
}

type StatusSubject = {
  serviceKey: string
  service: ServiceRecord
  slots: readonly Slot[]
  /** The slots that are not yet in their desired state. */
  unfinished: readonly Slot[]
}

/** Undefined if the rule does not apply. */
type StatusRule = (subject: StatusSubject, context: StatusContext) => ServiceStatus | undefined

/** The ports that this host publishes are in `legacyPorts` by project, and `localPorts` by service. */
export const toServiceViews = (
  view: ClusterView,
  legacyPorts: ReadonlyMap<string, ProjectPorts>,
  localPorts: ReadonlyMap<string, ServicePorts> = new Map(),
): ServiceView[] => {
  const context: StatusContext = {
    view,
    slotsByService: groupByService(view.slots),
    liveHosts: [...view.state.hosts].filter(([id]) => view.liveness.get(id) === 'up'),
    releasing: servicesWithClaims(view, 'releasing'),
    legacyPorts,
    localPorts,
    dependencies: createDependencyChecker(view),
  }
  return [...view.state.services].map(([key, service]) => toServiceView(key, service, context))
}

const toServiceView = (
  serviceKey: string,
  service: ServiceRecord,
  context: StatusContext,
): ServiceView => {
  const { spec, rolloutFailure } = service
  const previous = previousVersion(service)?.spec
  const [project, name] = splitServiceKey(serviceKey)
  const slots = context.slotsByService.get(serviceKey) ?? []
  const reports = slots.flatMap((slot) => trustedReport(slot, context.view.liveness) ?? [])
  return {
    project,
    name,
    image: spec.image,
    version: spec.version,
    wanted: slots.length,
    ...(previous && {
      previous: {
        image: previous.image,
        version: previous.version,
        in_place: previous.in_place,
        differs: diffSpecs(spec, previous),
      },
    }),
    ...(rolloutFailure && { trouble: rolloutFailure }),
    ...determineStatus(serviceKey, service, context),
    ready: reports.filter(({ isReady, serves }) => isReady || serves === 'ready').length,
    open_at:
      context.localPorts.get(serviceKey)?.open ??
      context.legacyPorts.get(project)?.at.get(name) ??
      [],
    ...(spec.networking && {
      networks: spec.networking.attachments.map(({ network }) => network.name),
    }),
    ...describeDependencies(serviceKey, service, context),
    ...(service.run && { run: service.run.id }),
    replicas: reports.map(({ status, version }) => ({ ...status, ...(version && { version }) })),
  }
}

const describeDependencies = (
  serviceKey: string,
  { spec: { needs } }: ServiceRecord,
  { dependencies }: StatusContext,
): Pick<ServiceView, 'needs' | 'restarts_with' | 'skips' | 'unchecked'> => {
  const restartsWith = needs.flatMap(({ service, restart }) => (restart ? service : []))
  const skips = dependencies
    .skipped(serviceKey)
    .flatMap(({ service, obstacle }) =>
      obstacle ? { service, reason: describeObstacle(service, obstacle) } : [],
    )
  const unchecked = dependencies.unchecked(serviceKey)
  return {
    needs: needs.map(({ service }) => service),
    ...(restartsWith.length > 0 && { restarts_with: restartsWith }),
    ...(skips.length > 0 && { skips }),
    ...(unchecked.length > 0 && { unchecked }),
  }
}

const determineStatus = (serviceKey: string, service: ServiceRecord, context: StatusContext) => {
  const slots = context.slotsByService.get(serviceKey) ?? []
  const unfinished = slots.filter((slot) => isUnfinished(slot, context.view.liveness))
  const subject = { serviceKey, service, slots, unfinished }
  for (const rule of STATUS_RULES) {
    const status = rule(subject, context)
    if (status) return status
  }
  return { state: 'ready' } as const
}

const isUnfinished = (slot: Slot, liveness: LivenessMap): boolean =>
  !isUpToDate(slot) ||
  slot.target !== undefined ||
  (!isOwnerUp(slot, liveness) && Boolean(slot.owner?.claim.report?.serves))

const failed = ({ version }: { version: string }, reason: string): ServiceStatus => ({
  state: 'failed',
  trouble: { version, reason, lines: [] },
})

const beingDeleted: StatusRule = ({ service }) =>
  service.deleting ? { state: 'stopping' } : undefined

const globalWithoutHost: StatusRule = ({ service, slots }, { view, liveHosts }) => {
  if (slots.length > 0 || !service.spec.placement.is_global) return undefined
  const rejections = liveHosts.map(
    ([id, { name }]) => `${name} ${checkConstraints(service, id, view.state)}`,
  )
  return failed(service.spec, `no host fits: ${rejections.join(', ')}`)
}

/** A replica that cannot leave a drained host keeps running there, which is no failure. */
const blockedReplica: StatusRule = ({ service, slots }) => {
  const slot = slots.find(
    ({ blocked, owner }) => blocked !== undefined && owner?.evictionReason !== DRAINED,
  )
  return slot?.blocked ? failed(service.spec, slot.blocked) : undefined
}

/** The hosts clear `no_start` when every replica has its container. */
const beingCreated: StatusRule = (subject, context) =>
  subject.service.spec.no_start
    ? (failedReplica(subject, context) ?? { state: 'starting' })
    : undefined

const failedRun: StatusRule = ({ slots }) => {
  const slot = slots.find(({ run }) => hasFailed(run?.state))
  const trouble = slot && recallReport(slot, slot.run?.record)?.trouble
  return trouble && { state: 'failed', trouble }
}

/** A replica that has started, or that a user has stopped, waits for nothing. */
const failedDependency: StatusRule = ({ service, unfinished }, { dependencies }) => {
  const blocker = unfinished
    .filter((slot) => !isStopped(slot) && !currentReport(slot)?.hasRun)
    .flatMap(dependencies.unmet)
    .find(({ obstacle }) => obstacle)
  if (!blocker?.obstacle) return undefined
  const cause = describeObstacle(blocker.service, blocker.obstacle)
  return failed(service.spec, `cannot start: dependency ${cause}`)
}

const pausedReplica: StatusRule = ({ service, unfinished }) => {
  const paused = unfinished.map(currentReport).find((report) => report?.status.state === 'paused')
  return (
    paused &&
    failed(service.spec, `paused; to resume it: docker unpause ${paused.status.container}`)
  )
}

const stoppedManually: StatusRule = ({ unfinished }) =>
  unfinished.some(isStopped) ? { state: 'stopped' } : undefined

/** Until the rollout is recorded as complete, a failed next update would skip this version. */
const rollingOut: StatusRule = ({ service }) =>
  service.rollbackTarget ? { state: 'updating' } : undefined

const failedReplica: StatusRule = ({ service, unfinished }) => {
  const trouble = findFailedReplica(service, unfinished)
  return trouble && { state: 'failed', trouble }
}

const unpublishedPorts: StatusRule = ({ serviceKey, service }, { localPorts, liveHosts }) => {
  const verdict = judgeServicePorts(serviceKey, localPorts.get(serviceKey), liveHosts)
  if (verdict === 'open') return undefined
  return verdict === 'opening' ? { state: 'starting' } : failed(service.spec, verdict.error)
}

const unpublishedLegacyPorts: StatusRule = (
  { serviceKey, service },
  { legacyPorts, liveHosts },
) => {
  const [project] = splitServiceKey(serviceKey)
  const local = service.spec.ports.length > 0 ? legacyPorts.get(project) : undefined
  if (!local) return undefined
  if (local.trouble !== undefined) return failed(service.spec, local.trouble)
  const isOpenEverywhere = liveHosts.every(
    ([, host]) => host.ports[project]?.configHash === local.of,
  )
  return isOpenEverywhere ? undefined : { state: 'starting' }
}

const startingReplicas: StatusRule = ({ unfinished }) =>
  unfinished.length > 0 ? { state: 'starting' } : undefined

const removingReplicas: StatusRule = ({ serviceKey }, { releasing }) =>
  releasing.has(serviceKey) ? { state: 'updating' } : undefined

/** The first rule that applies decides. If none does, the service is ready. */
const STATUS_RULES = [
  beingDeleted,
  globalWithoutHost,
  blockedReplica,
  failedRun,
  beingCreated,
  failedDependency,
  stoppedManually,
  pausedReplica,
  rollingOut,
  failedReplica,
  unpublishedPorts,
  unpublishedLegacyPorts,
  startingReplicas,
  removingReplicas,
]

/** For when a live host's records do not arrive: unfinished services would never be seen to finish. */
export const failUnfinishedServices = (
  services: readonly ServiceView[],
  reason: string,
): ServiceView[] =>
  services.map((service) =>
    ['starting', 'updating', 'stopping'].includes(service.state)
      ? { ...service, ...failed(service, reason) }
      : service,
  )
