import type { InferReadonly } from '../lib/described-schemas.ts'
import type { Advice } from '../lib/steps.ts'
import type { ServicePorts } from '../runtime/ports/port-status.ts'
import type { DependencyChecker } from '../scheduler/dependencies.ts'
import { describeObstacle } from '../scheduler/dependency-obstacles.ts'
import { checkConstraints, isDrained } from '../scheduler/filters.ts'
import { explainMissingOwner } from '../scheduler/groups/owner-obstacle.ts'
import { recallReport } from '../scheduler/jobs/run-reports.ts'
import { hasFailed } from '../scheduler/jobs/run-status.ts'
import type { LivenessMap } from '../scheduler/liveness.ts'
import { findPrimary } from '../scheduler/members/primary.ts'
import { withoutSparedMembers } from '../scheduler/members/ready-members.ts'
import { findFailedReplica } from '../scheduler/rollout.ts'
import { judgeServicePorts } from '../scheduler/service-ports.ts'
import {
  currentReport,
  isOwnerUp,
  isStopped,
  isUpToDate,
  isWithoutHost,
  type Slot,
  type SlotsByService,
} from '../scheduler/slots.ts'
import type { HostRecord, ServiceRecord } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { formatSchedule } from '../spec/service/policies.ts'
import { isSuspended } from '../spec/service/service-spec.ts'
import type { ReasonCode } from '../spec/task/reason-code.ts'
import { explainBlockedUpdate } from './member-view.ts'
import { judgeProjectPorts, type LegacyPorts } from './migrations/project-ports.ts'
import type { ProjectServiceSchema } from './schema/service.ts'

type ServiceStatus = Pick<
  InferReadonly<typeof ProjectServiceSchema>,
  'state' | 'trouble' | 'is_blocked'
>

export type StatusContext = {
  view: ClusterView
  slotsByService: SlotsByService
  liveHosts: readonly (readonly [id: string, host: HostRecord])[]
  /** The keys of the services that have a container which is being removed, or an old one that a router still uses. */
  releasing: ReadonlySet<string>
  legacyPorts: LegacyPorts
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

export const determineStatus = (
  serviceKey: string,
  service: ServiceRecord,
  context: StatusContext,
) => {
  const slots = withoutSparedMembers(context.slotsByService.get(serviceKey) ?? [], context.view)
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

export const failed = (
  { version }: { version: string },
  reason: string,
  code: ReasonCode = 'other',
  steps?: Advice['steps'],
): ServiceStatus => ({
  state: 'failed',
  trouble: { version, reason, code, lines: [], ...(steps && { steps }) },
})

const blocked: typeof failed = (...trouble) => ({ ...failed(...trouble), is_blocked: true })

const blockedByDependency = ({ spec }: ServiceRecord, { text, steps }: Advice): ServiceStatus =>
  blocked(spec, `cannot start: dependency ${text}`, 'dependency', steps)

const beingDeleted: StatusRule = ({ service }) =>
  service.deleting ? { state: 'stopping' } : undefined

/** `up` does not wait for a run, and an earlier failure is not its own. */
const scheduled: StatusRule = ({ serviceKey, service }, { view: { state } }) => {
  if (!service.spec.schedule) return undefined
  const rejections = [...state.hosts].flatMap(([id, { name }]) => {
    const reason = checkConstraints(service, id, state)
    return reason === undefined || isDrained(state, id) ? [] : `${name} ${reason}`
  })
  if (rejections.length === state.hosts.size)
    return blocked(service.spec, `no host fits: ${rejections.join(', ')}`)
  const { expression, nextAt, failure } = state.schedules.get(serviceKey) ?? {}
  if (expression !== formatSchedule(service.spec.schedule)) return { state: 'starting' }
  if (nextAt !== undefined || isSuspended(service.spec)) return { state: 'ready' }
  return failure ? failed(service.spec, failure.reason) : { state: 'starting' }
}

const globalWithoutHost: StatusRule = ({ service, slots }, { view, liveHosts }) => {
  if (slots.length > 0 || !service.spec.placement.is_global) return undefined
  const rejections = liveHosts.map(
    ([id, { name }]) => `${name} ${checkConstraints(service, id, view.state)}`,
  )
  return blocked(service.spec, `no host fits: ${rejections.join(', ')}`)
}

const blockedUpdate: StatusRule = ({ serviceKey, service }, { view, slotsByService }) => {
  const wait = explainBlockedUpdate(slotsByService.get(serviceKey) ?? [], view)
  return wait && blocked(service.spec, wait.text, 'other', wait.steps)
}

const blockedReplica: StatusRule = ({ service, slots }) => {
  const slot = slots.find(isWithoutHost)
  if (!slot?.blocked) return undefined
  // Only another `up` gives such a run a host.
  const toStatus = slot.run?.state === 'unplaced' ? failed : blocked
  return toStatus(service.spec, slot.blocked, 'other', slot.steps)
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
  return blockedByDependency(service, describeObstacle(blocker.service, blocker.obstacle))
}

const missingNamespaceOwner: StatusRule = ({ serviceKey, service, unfinished }, context) => {
  if (unfinished.every(isStopped)) return undefined
  const cause = explainMissingOwner(serviceKey, service, context.view.state, context.slotsByService)
  return cause && blockedByDependency(service, cause)
}

const pausedReplica: StatusRule = ({ service, unfinished }) => {
  const paused = unfinished.map(currentReport).find((report) => report?.status.state === 'paused')
  return (
    paused &&
    failed(
      service.spec,
      `paused; to resume it on its host: docker unpause ${paused.status.container}`,
    )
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

const unpublishedPorts: StatusRule = ({ serviceKey, service }, context) => {
  const own = judgeServicePorts(serviceKey, context.localPorts.get(serviceKey), context.liveHosts)
  const verdict = own === 'open' ? judgeProjectPorts(serviceKey, service.spec, context) : own
  if (verdict === 'open') return undefined
  return verdict === 'opening' ? { state: 'starting' } : failed(service.spec, verdict.error)
}

const startingReplicas: StatusRule = ({ unfinished }) =>
  unfinished.length > 0 ? { state: 'starting' } : undefined

/** Without one, the service's name leads nowhere. */
const electingPrimary: StatusRule = ({ service, slots }, { view }) =>
  service.spec.primary && slots.length > 0 && !findPrimary(slots, view.liveness)
    ? { state: 'starting' }
    : undefined

const removingReplicas: StatusRule = ({ serviceKey }, { releasing }) =>
  releasing.has(serviceKey) ? { state: 'updating' } : undefined

/** The first rule that applies decides. If none does, the service is ready. */
const STATUS_RULES = [
  beingDeleted,
  scheduled,
  globalWithoutHost,
  blockedUpdate,
  blockedReplica,
  failedRun,
  beingCreated,
  failedDependency,
  missingNamespaceOwner,
  stoppedManually,
  pausedReplica,
  rollingOut,
  failedReplica,
  unpublishedPorts,
  startingReplicas,
  electingPrimary,
  removingReplicas,
]
