// Decides which containers of its replicas a host needs right now. During an update a replica may
// have two: the new one starts beside the old one, which drains once the new one is ready. The
// scheduler says whose turn it is, and the reconciler does the starting and removing. Pure.

import { parseReplicaId, type ReplicaSlot } from '../../lib/replica-key.ts'
import type { ContainerEndpoint } from '../../network/topology/topology.ts'
import { mountedVolume } from '../../spec/service/replicated-volumes.ts'
import {
  isJob,
  needsQuorum,
  type ServiceSpec,
  updateOrder,
} from '../../spec/service/service-spec.ts'
import { joinedContainers } from '../labels.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import type { HostAssignments, ServiceAssignment } from './assignments.ts'
import { advanceDrain, type Drain, type DrainInput } from './drain.ts'

export { PORT_PUBLISHER } from '../../lib/replica-key.ts'

/**
 * A container that must exist. Any container of an assigned project that is not listed is removed.
 */
export type Replica = ReplicaSlot & {
  id: string
  spec: ServiceSpec
  /**
   * - `run`: create or update it to match `spec`.
   * - `keep`: leave it as it is until it is replaced or no longer needed.
   * - `drain`: like `keep`, but it gets no new connections and is about to be removed.
   */
  intent: 'run' | 'keep' | 'drain'
  drain?: ContainerEndpoint['drain']
}

export type RolloutInput = DrainInput & {
  containers: readonly ObservedContainer[]
  /** Whether the container may get connections, or has completed. */
  isReady(container: ObservedContainer): boolean
}

export type RolloutPlan = {
  /** Within a slot, the replica to run comes first. */
  replicas: readonly Replica[]
  draining: DrainInput['draining']
  /** When the passage of time alone may change this plan. */
  wakeAt: number
}

/** One slot of a service, with the containers that it has on this host. */
type SlotState = {
  slot: ReplicaSlot
  assignment: ServiceAssignment
  containers: readonly ObservedContainer[]
}

/** What one rule contributes to the plan. */
type RolloutDecision = {
  replica?: Replica
  draining?: [containerId: string, drain: Drain]
  wakeAt?: number
}

/** The task id of a replica. A version that starts beside its predecessor has an id of its own. */
export const replicaId = (
  { project, service, number }: ReplicaSlot,
  spec: Pick<ServiceSpec, 'in_place' | 'version'>,
): string =>
  [project, service, number, ...(updateOrder(spec) === 'stop-first' ? [] : [spec.version])].join(
    '/',
  )

export const planRollout = (assignments: HostAssignments, input: RolloutInput): RolloutPlan => {
  const decisions = listSlots(assignments, input.containers).flatMap((state) =>
    state.assignment.numbers.includes(state.slot.number)
      ? updateSlot(state, input)
      : retireSlot(state, input),
  )
  return {
    replicas: decisions.flatMap(({ replica }) => replica ?? []),
    draining: new Map(decisions.flatMap(({ draining }) => (draining ? [draining] : []))),
    wakeAt: Math.min(...decisions.flatMap(({ wakeAt }) => wakeAt ?? [])),
  }
}

/** Every slot that is assigned here or still has a container here. */
const listSlots = (
  assignments: HostAssignments,
  containers: readonly ObservedContainer[],
): SlotState[] => {
  const located = containers.map((container) => ({
    container,
    ...parseReplicaId(container.taskId),
  }))
  return Object.entries(assignments).flatMap(([project, { services }]) =>
    Object.entries(services).flatMap(([service, assignment]) => {
      const existing = located.filter(
        (entry) => entry.project === project && entry.service === service,
      )
      const numbers = new Set([...assignment.numbers, ...existing.map(({ number }) => number)])
      return [...numbers]
        .sort((a, b) => a - b)
        .map((number) => ({
          slot: { project, service, number },
          assignment,
          containers: existing
            .filter((entry) => entry.number === number)
            .map(({ container }) => container),
        }))
    }),
  )
}

/** An assigned slot runs the current version as soon as it may, and then retires the older ones. */
const updateSlot = (state: SlotState, input: RolloutInput): RolloutDecision[] => {
  const {
    slot,
    assignment: { spec, waitingFor },
    containers,
  } = state
  const id = replicaId(slot, spec)
  if (!stopsFirst(spec) && isBeingRemoved(id, input)) return awaitRemoval(id, state, input)
  const successor = containers.find(
    ({ taskId, specHash }) => taskId === id && specHash === spec.version,
  )
  // A successor that is only to be created will not become ready.
  const isSuccessorReady = successor !== undefined && (spec.no_start || input.isReady(successor))
  const keepUntilReplaced = (container: ObservedContainer): RolloutDecision =>
    // A container that has begun to drain never returns to service, even if its successor fails.
    isSuccessorReady || input.draining.has(container.id)
      ? drain(state, container, input.drainMs, input)
      : keep(state, container)

  if (!successor && !spec.replaces_at_once && mustWaitForTurn(state))
    return containers.map(keepUntilReplaced)
  const predecessors = containers.filter(({ taskId }) => taskId !== id)
  // The reconciler stops only a container of the same task first, and a start-first version is another.
  const isDue = !successor && !waitingFor?.[slot.number]?.length
  if (isDue && stopsFirst(spec) && predecessors.length > 0)
    return predecessors.map((container) => drain(state, container, input.drainMs, input))
  return [{ replica: { ...slot, id, spec, intent: 'run' } }, ...predecessors.map(keepUntilReplaced)]
}

const isBeingRemoved = (id: string, { draining }: RolloutInput): boolean =>
  [...draining.values()].some(({ taskId, isOver }) => isOver && taskId === id)

/**
 * A version that is deployed again while its last container stops gets a new one, and the others serve
 * until then. One more pass follows the removal, in which the reconciler forgets the task.
 */
const awaitRemoval = (id: string, state: SlotState, input: RolloutInput): RolloutDecision[] => [
  ...state.containers.map((container) =>
    input.draining.has(container.id)
      ? drain(state, container, input.drainMs, input)
      : keep(state, container),
  ),
  ...(state.containers.some(({ taskId }) => taskId === id) ? [] : [{ wakeAt: input.now }]),
]

/** An old container must not wait for a successor that may never become ready. */
const stopsFirst = (spec: ServiceSpec): boolean =>
  updateOrder(spec) === 'stop-first' || Boolean(spec.no_start || spec.replaces_at_once)

/** A replica that is not running has nothing to lose, so it is updated out of turn. */
const mustWaitForTurn = ({ slot: { number }, assignment, containers }: SlotState): boolean =>
  (number > (assignment.updateUpTo ?? number) || assignment.keeps?.includes(number) === true) &&
  containers.some(({ status }) => status === 'running')

/** A slot that is no longer assigned here drains, unless other services still need it. */
const retireSlot = (state: SlotState, input: RolloutInput): RolloutDecision[] => {
  const { assignment, containers } = state
  if (assignment.deletion === 'later' || isMountInUse(state, input))
    return containers.map((container) => keep(state, container))
  const drainMs = mustStopAtOnce(assignment) ? 0 : input.drainMs
  return containers.map((container) => drain(state, container, drainMs, input))
}

/** On a drained host, its users may still have to start elsewhere. */
const isMountInUse = (
  { assignment: { spec, deletion }, containers }: SlotState,
  input: RolloutInput,
): boolean =>
  deletion === undefined &&
  mountedVolume(spec) !== undefined &&
  spec.placement.is_global &&
  input.containers.some(
    (user) => isUp(user) && containers.some(({ id }) => joinedContainers(user.labels).includes(id)),
  )

/** A deleted service or a scheduled job has no clients, and a singleton may not linger. */
const mustStopAtOnce = ({ deletion, spec, stopsAtOnce = false }: ServiceAssignment): boolean =>
  stopsAtOnce || deletion !== undefined || spec.schedule !== undefined || needsQuorum(spec)

const keep = (
  { slot, assignment: { spec } }: SlotState,
  { taskId }: ObservedContainer,
): RolloutDecision => ({
  replica: { ...slot, id: taskId, spec, intent: 'keep' },
})

const drain = (
  { slot, assignment: { spec } }: SlotState,
  container: ObservedContainer,
  drainMs: number,
  input: RolloutInput,
): RolloutDecision => {
  const { drain: next, isSlow, ...timing } = advanceDrain(container, { ...input, drainMs })
  const draining: RolloutDecision['draining'] = [container.id, next]
  if (next.isOver) return { draining }
  const published = { id: next.id, ...(isSlow && { isSlow }) }
  return {
    replica: { ...slot, id: container.taskId, spec, intent: 'drain', drain: published },
    draining,
    ...timing,
  }
}

/** The replicas that begin to run a new version under their old task id. */
export const findInPlaceUpdates = (before: RolloutPlan, after: RolloutPlan): Replica[] =>
  after.replicas.filter(({ id, intent, spec }) => {
    const previous = before.replicas.findLast((replica) => replica.id === id)
    if (intent !== 'run' || updateOrder(spec) === 'start-first') return false
    // The container of a job's previous run is removed before the next run is planned.
    if (!previous) return isJob(spec)
    return previous.intent !== 'run' || previous.spec.version !== spec.version
  })

/** Gives an outdated or surplus container the grace period of `up --timeout`, if there is one. */
export const withReplaceTimeout = (
  container: ObservedContainer,
  assignments: HostAssignments,
): ObservedContainer => {
  const { project, service, number } = parseReplicaId(container.taskId)
  const spec = assignments[project]?.services[service]?.spec
  if (spec?.replace_timeout === undefined) return container
  const isSurplus = number > spec.replicas && !spec.autoscale
  return isSurplus || container.specHash !== spec.version
    ? { ...container, stopTimeoutS: spec.replace_timeout }
    : container
}
