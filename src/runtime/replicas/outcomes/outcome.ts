// The outcome of a replica that has ended for good or was stopped. It outlives the container, and
// keeps the reconciler from creating or starting another one. Pure.

import * as v from 'valibot'
import type { FinalState } from '../../../spec/task/status.ts'
import { isNeverRetried } from '../../../spec/task/status.ts'
import {
  exitReason,
  isUp,
  type ObservedContainer,
  SIGKILL_EXIT_CODE,
} from '../../observed-container.ts'
import type { ExitEvent } from '../../reconciler/exit-events.ts'
import type { PlannedTask } from '../../reconciler/plan-types.ts'
import { isCompletion } from '../../reconciler/restart-policy.ts'
import type { Task } from '../../reconciler/task.ts'
import type { Replica } from '../rollout.ts'

/** It is saved, so its field names are fixed. Times are in Unix ms. */
export const OutcomeSchema = v.object({
  state: v.picklist(['done', 'failed', 'stopped']),
  /** The version of the service for which it holds. */
  version: v.string(),
  taskId: v.string(),
  since: v.pipe(v.number(), v.minValue(0), v.maxValue(8e15)),
  reason: v.string(),
  /** Absent if this version has never run. */
  exitCode: v.optional(v.number()),
  /** When its last container started; 0 for never. A later start ends the outcome. */
  startedAt: v.number(),
  containerId: v.optional(v.string()),
  /** The anonymous volumes of that container, until they have markers. */
  volumes: v.array(v.object({ name: v.string(), target: v.string(), byImage: v.boolean() })),
  /** A user has removed the replica with `serfnode compose rm`. */
  isRemoved: v.optional(v.boolean()),
  /** A user has asked for a start, which has not happened yet. */
  isResuming: v.optional(v.boolean()),
  /** That start waits for `depends_on`, like a first one. */
  awaitsDependencies: v.optional(v.boolean()),
})

export type Outcome = v.InferOutput<typeof OutcomeSchema>

/** What is known about a replica before a pass is planned. */
export type ReplicaFacts = {
  replica: Replica
  containers: readonly ObservedContainer[]
  /** Its container as it was last observed. It may be gone. */
  lastContainer?: ObservedContainer | undefined
  exitEvent?: ExitEvent | undefined
  isStopRequested: boolean
  now: number
}

const STOPPED_REASON = 'stopped manually'
const CREATED_REASON = 'created, not started'
/** `docker rm --force` ends a running container with SIGKILL. */

/** The outcome that holds for the next pass. Returns `previous` itself if nothing has changed. */
export const nextOutcome = (
  previous: Outcome | undefined,
  facts: ReplicaFacts,
): Outcome | undefined => {
  if (facts.containers.some(hasProcess)) return undefined
  const current = previous && stillHolds(previous, facts) ? previous : undefined
  if (current && !current.isResuming) return withLateStopEvent(current, facts)
  if (facts.isStopRequested) return stoppedOnRequest(current, facts)
  return current ?? endedUnobserved(facts)
}

const hasProcess = (container: ObservedContainer): boolean =>
  isUp(container) || container.status === 'paused'

const stillHolds = (
  { version, startedAt }: Outcome,
  { replica, containers }: ReplicaFacts,
): boolean =>
  version === replica.spec.version && containers.every((each) => each.startedAt <= startedAt)

/** The engine reports the exit of a container first, and only then that it was stopped. */
const withLateStopEvent = (outcome: Outcome, { exitEvent }: ReplicaFacts): Outcome =>
  outcome.state !== 'stopped' &&
  exitEvent?.wasStopped &&
  exitEvent.containerId === outcome.containerId
    ? { ...outcome, state: 'stopped', reason: STOPPED_REASON }
    : outcome

const stoppedOnRequest = (resuming: Outcome | undefined, facts: ReplicaFacts): Outcome => {
  if (resuming) return { ...resuming, state: 'stopped', reason: STOPPED_REASON, isResuming: false }
  const { replica, containers, now } = facts
  const [latest] = containers.toSorted((a, b) => b.startedAt - a.startedAt)
  const container = latest ?? findVanishedContainer(facts)
  return { ...createOutcome('stopped', replica, container, now), reason: STOPPED_REASON }
}

/** `docker stop web && docker rm web` may be over before the next observation. */
const endedUnobserved = (facts: ReplicaFacts): Outcome | undefined => {
  const { replica, containers, exitEvent, now } = facts
  const container = containers.length === 0 ? findVanishedContainer(facts) : undefined
  if (!container) return undefined
  if (exitEvent?.wasStopped) return createOutcome('stopped', replica, container, now)
  if (container.exitCode === SIGKILL_EXIT_CODE) return undefined
  const { restart } = replica.spec
  if (isCompletion(restart, container.exitCode))
    return createOutcome('done', replica, container, now)
  return isNeverRetried(restart) ? createOutcome('failed', replica, container, now) : undefined
}

/** The last container as it was when it exited, according to the engine's events. */
const findVanishedContainer = ({
  replica,
  lastContainer,
  exitEvent,
}: ReplicaFacts): ObservedContainer | undefined =>
  exitEvent?.exit &&
  lastContainer?.id === exitEvent.containerId &&
  lastContainer.specHash === replica.spec.version
    ? { ...lastContainer, ...exitEvent.exit, status: 'exited' }
    : undefined

/** Records the final state that the planner has found for a container. */
export const recordFinalState = (
  previous: Outcome | undefined,
  replica: Replica,
  { state, container }: Pick<PlannedTask['decision'], 'container'> & { state: FinalState },
  now: number,
): Outcome | undefined =>
  container?.specHash !== replica.spec.version || container.id === previous?.containerId
    ? previous
    : createOutcome(state, replica, container, now)

const createOutcome = (
  state: FinalState,
  replica: Replica,
  container: ObservedContainer | undefined,
  now: number,
): Outcome => {
  const { version } = replica.spec
  const exited = container?.status === 'exited' && container.specHash === version && container
  return {
    state,
    version,
    taskId: replica.id,
    since: exited ? exited.finishedAt : now,
    reason: exited ? describeExit(state, exited) : CREATED_REASON,
    ...(exited && { exitCode: exited.exitCode }),
    startedAt: container?.startedAt ?? 0,
    ...(container && { containerId: container.id }),
    volumes: container?.ownedVolumes ?? [],
  }
}

const describeExit = (state: FinalState, container: ObservedContainer): string =>
  state === 'stopped' ? STOPPED_REASON : exitReason(container)

/** What the reconciler must do with the replica in place of following its restart policy. */
export const desiredStateOf = (
  outcome: Outcome | undefined,
  { replica, containers }: Pick<ReplicaFacts, 'replica' | 'containers'>,
): Task['desiredState'] => {
  if (outcome?.isResuming) return 'running'
  const hasContainer = containers.some(({ specHash }) => specHash === replica.spec.version)
  if (replica.spec.no_start && !(outcome && hasContainer)) return 'created'
  return outcome?.state
}
