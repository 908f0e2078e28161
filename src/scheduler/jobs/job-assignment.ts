// What the reconciler may do for a job. It gets the run's id as the version, so that each run has a
// container of its own, and `waitingFor` keeps it from every start that the run log does not allow.

import type { ServiceAssignment } from '../../runtime/replicas/assignments.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { ITS_RECORD } from '../../spec/task/task-state.ts'
import type { LocalContainer, LocalReplicas } from '../claims.ts'
import { type DependencyChecker, formatDependency } from '../dependencies.ts'
import { mayStillRun } from '../health/stalled-replicas.ts'
import type { RunTrigger } from '../policy-records.ts'
import type { Slot } from '../slots.ts'
import { runLogKey, type ServiceRecord } from '../state.ts'
import { type ClusterView, isSyncing } from '../view.ts'
import { findRunRecord } from './run-status.ts'
import { hasBegunAnywhere } from './scheduled-runs.ts'

export type LocalRuns = Pick<LocalReplicas, 'containers'> & {
  /** Whether the current content of this run log is on this host's disk. */
  isSaved(logKey: string): boolean
}

type JobContext = { view: ClusterView; dependencies: DependencyChecker; local: LocalRuns }

const NEXT_UP = ['the next up']
const PREVIOUS_RUN = ['its previous run to end']
const RECORDING = [ITS_RECORD]

export const toJobAssignment = (
  { spec, run }: ServiceRecord,
  slots: readonly Slot[],
  context: JobContext,
): ServiceAssignment => {
  const waitingFor: Record<number, readonly string[]> = {}
  for (const slot of slots) {
    const blockers = findStartBlockers(slot, context)
    if (blockers) waitingFor[slot.number] = blockers
  }
  return {
    spec: { ...withPlannedTime(spec, run?.trigger), version: run?.id ?? spec.version },
    numbers: Object.keys(waitingFor).map(Number),
    waitingFor,
  }
}

/** It lets a job recognize the run that the other side of a partition has made too. */
const withPlannedTime = (spec: ServiceSpec, trigger: RunTrigger | undefined): ServiceSpec => {
  if (!trigger) return spec
  const variable = `SERFNODE_SCHEDULED_AT=${new Date(trigger.plannedAt).toISOString().slice(0, 19)}Z`
  return {
    ...spec,
    container: { ...spec.container, Env: [...(spec.container.Env ?? []), variable] },
  }
}

/** Undefined if the replica must have no container on this host. */
const findStartBlockers = (slot: Slot, context: JobContext): readonly string[] | undefined => {
  const { view, dependencies, local } = context
  const { run } = slot
  const phase = slot.claimants.find(({ host }) => host === view.self)?.claim.phase
  if (phase !== 'active' && phase !== 'suspended') return undefined
  if (run?.host !== view.self) return NEXT_UP
  if (run.record?.scheduled?.stopReason !== undefined) return undefined
  const container = local.containers.get(slot.key)
  if (run.record) return findRestartBlockers(slot, container, context)
  if (container && container.version !== run.id) {
    return isSyncing(view) || isUnchangedAndRunning(slot, container, view)
      ? PREVIOUS_RUN
      : undefined
  }
  const blockers = findRunBlockers(slot, view, dependencies)
  return container && blockers.length === 0 ? RECORDING : blockers
}

/** The first start of a recorded run is allowed, and the retries that the Compose file asks for. */
const findRestartBlockers = (
  { key, run }: Slot,
  container: LocalContainer | undefined,
  { view: { self, state }, local }: JobContext,
): readonly string[] => {
  const isOurs = run?.state === 'running' && run.record?.member === state.hosts.get(self)?.member
  if (!isOurs || container?.version !== run.id) return NEXT_UP
  return container.startedAt > 0 || local.isSaved(runLogKey(key, self)) ? [] : RECORDING
}

/** As in Compose, a run in progress is stopped only if the job has changed. */
const isUnchangedAndRunning = (
  { key, service }: Slot,
  { isRunning, version }: LocalContainer,
  { self, state }: ClusterView,
): boolean =>
  isRunning &&
  (findRunRecord(state, key, self, version)?.version ?? version) === service.spec.version

/** What a run that is bound to this host waits for before it begins. */
export const findRunBlockers = (
  slot: Slot,
  view: ClusterView,
  dependencies: DependencyChecker,
): readonly string[] => {
  const { service, owner, claimants } = slot
  if (isSyncing(view) || owner?.claim.phase !== 'active')
    return ['the other hosts to report whether they run it']
  const isElsewhere = claimants.some(
    (other) => other.host !== view.self && mayStillRun(slot, other, view),
  )
  if (isElsewhere) return PREVIOUS_RUN
  if (service.run?.awaitsVotes) return ['the other hosts to agree']
  // Two hosts may each have taken the same scheduled time.
  if (service.run?.trigger && hasBegunAnywhere(view.state, slot.serviceKey, service.run.id))
    return ['its next scheduled time']
  return service.spec.no_start ? [] : dependencies.unmet(slot).map(formatDependency)
}
