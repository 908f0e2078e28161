// Finishes what a user's edit started: completes a rollout, rolls a failed one back, or reduces a
// deleted service to a tombstone. No host drives a rollout; any host that sees the outcome writes it.

import { siblingServiceKey } from '../lib/replica-key.ts'
import type { ReplicaFailure } from '../runtime/replicas/replica-report.ts'
import { isJob } from '../spec/service/service-spec.ts'
import {
  withCurrentSettings,
  withoutRollbackTarget,
  wouldRunOnNewerData,
} from './automatic-rollback.ts'
import { findGroupProgress } from './groups/group-rollout.ts'
import { hasFailed } from './jobs/run-status.ts'
import { withoutSparedMembers } from './members/ready-members.ts'
import {
  currentFailure,
  groupByService,
  isStopped,
  isUpToDate,
  type Slot,
  type SlotsByService,
} from './slots.ts'
import type { ClusterState, ServiceRecord, ServiceTombstone } from './state.ts'
import { type ClusterView, isWorking, servicesWithClaims } from './view.ts'

/** Of two concurrent amendments the one with the higher weight wins, so a failure beats a success. */
type ServiceAmendment = {
  serviceKey: string
  record: ServiceRecord | ServiceTombstone
  weight: 1 | 2
}

export const advanceRollouts = (view: ClusterView): ServiceAmendment[] => {
  const slotsByService = groupByService(view.slots)
  const findFailure = (
    { serviceKey, service }: Pick<Slot, 'serviceKey' | 'service'>,
    slots: readonly Slot[],
  ): ReplicaFailure | undefined =>
    findFailedJob(serviceKey, service, view.state, slotsByService) ??
    findFailedReplica(service, slots)
  return [...view.state.services].flatMap(([serviceKey, service]): ServiceAmendment | [] => {
    if (service.deleting) {
      const hasContainers = servicesWithClaims(view).has(serviceKey) || hasAnchors(serviceKey, view)
      return hasContainers ? [] : { serviceKey, record: toTombstone(service), weight: 2 }
    }
    // Its `no_start` suspends it until the next `up`.
    if (service.spec.schedule) return []
    const slots = slotsByService.get(serviceKey) ?? []
    if (service.spec.no_start && slots.every(isCreated)) {
      return { serviceKey, record: completeCreation(service), weight: 1 }
    }
    const isComplete = withoutSparedMembers(slots, view).every(isUpToDate)
    if (service.isReverting && isComplete) {
      return { serviceKey, record: { ...service, isReverting: false }, weight: 1 }
    }
    if (service.converged || isJob(service.spec)) return []
    const group = findGroupProgress(serviceKey, service, { view, slotsByService, findFailure })
    if (isComplete && hasShownToWork(service, slots) && !group.failure) {
      return group.isPending ? [] : { serviceKey, record: completeRollout(service), weight: 1 }
    }
    const failure = findFailure({ serviceKey, service }, slots) ?? group.failure
    if (failure && wouldRunOnNewerData(service, slots))
      return { serviceKey, record: haltRollout(service), weight: 2 }
    const record = failure && rollBack(service, failure)
    return record ? { serviceKey, record, weight: 2 } : []
  })
}

/** `down` waits for them too, so that the volumes can be deleted as soon as it has ended. */
const hasAnchors = (serviceKey: string, view: ClusterView): boolean =>
  [...view.state.hosts].some(
    ([id, { anchored }]) => anchored?.includes(serviceKey) && isWorking(view, id),
  )

/** The replica has a container in the desired version, and its host knows whether to start it. */
const isCreated = (slot: Slot): boolean => {
  const report = slot.owner?.claim.report
  if (report?.version !== slot.service.spec.version || report.status.no_container) return false
  return report.hasRun || isStopped(slot)
}

/** From here on each host remembers which replicas are stopped, and any new one starts. */
const completeCreation = (service: ServiceRecord): ServiceRecord => {
  const { no_start: _, ...spec } = service.spec
  return { ...service, spec }
}

/** A first version that has no replicas has not shown that it works. */
const hasShownToWork = ({ rollbackTarget }: ServiceRecord, slots: readonly Slot[]): boolean =>
  slots.length > 0 || rollbackTarget !== undefined

/** A new version must not start on the success of the old version of its migration. */
const findFailedJob = (
  serviceKey: string,
  { spec, isRollback }: ServiceRecord,
  { services }: ClusterState,
  slotsByService: SlotsByService,
): ReplicaFailure | undefined => {
  if (isRollback) return undefined
  // An older CLI marks no service as a job, and such a one is rolled back like any other.
  const isFailed = (jobKey: string): boolean =>
    services.get(jobKey)?.rolloutFailure !== undefined ||
    (slotsByService.get(jobKey) ?? []).some(({ run }) => hasFailed(run?.state))
  const job = spec.needs.find(
    ({ service, condition, required = true }) =>
      required &&
      condition === 'service_completed_successfully' &&
      isFailed(siblingServiceKey(serviceKey, service)),
  )
  return (
    job && {
      version: spec.version,
      reason: `dependency ${job.service} failed`,
      code: 'dependency',
      lines: [],
    }
  )
}

export const findFailedReplica = (service: ServiceRecord, slots: readonly Slot[]) =>
  slots.map(({ owner }) => currentFailure({ owner, service })).find(Boolean)

/** The failed replica is retried, and the others keep their version. */
const haltRollout = (service: ServiceRecord): ServiceRecord => ({
  ...withoutRollbackTarget(service),
  versionVector: service.versionVector,
})

const completeRollout = (service: ServiceRecord): ServiceRecord => ({
  ...haltRollout(service),
  converged: true,
})

/** Keeps the current replica count and standby. Undefined if no earlier version ever converged. */
const rollBack = (service: ServiceRecord, failure: ReplicaFailure): ServiceRecord | undefined => {
  const { rollbackTarget, rollbackHome = service.home, ...rest } = service
  return (
    rollbackTarget && {
      ...rest,
      spec: {
        ...withCurrentSettings(service.spec, rollbackTarget),
        replicas: service.spec.replicas,
      },
      home: rollbackHome,
      converged: true,
      rolloutFailure: failure,
    }
  )
}

const toTombstone = ({ versionVector }: ServiceRecord): ServiceTombstone => ({ versionVector })
