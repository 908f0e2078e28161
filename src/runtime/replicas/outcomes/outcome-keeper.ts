// Keeps the outcomes of this host's replicas: updates them in each pass of the reconciler, applies
// users' requests to them, and saves them. The methods are listed in the order of a pass.
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { projectOfKey, replicaKey, replicaKeyOfId } from '../../../lib/replica-key.ts'
import { isFinalState } from '../../../spec/task/status.ts'
import type { RuntimeDocker } from '../../docker.ts'
import { isUp, type ObservedContainer } from '../../observed-container.ts'
import { updateHistory } from '../../reconciler/memory.ts'
import type { PlannedTask } from '../../reconciler/plan-types.ts'
import type { ReconcilerHandle } from '../../reconciler/reconciler.ts'
import type { Task } from '../../reconciler/task.ts'
import { recordManualStart } from '../../reconciler/task-history.ts'
import type { HostAssignments } from '../assignments.ts'
import type { ObservedReplica } from '../observed-replicas.ts'
import type { ReplicaReport } from '../replica-report.ts'
import { PORT_PUBLISHER, type Replica } from '../rollout.ts'
import { desiredStateOf, nextOutcome, type Outcome, recordFinalState } from './outcome.ts'
import { readOutcomes, saveOutcomes } from './outcome-file.ts'
import { createRequestQueue, type ReplicaRequest, ReplicaRequestError } from './replica-requests.ts'
import { markOutcomeVolumes, removeReplica } from './replica-volumes.ts'

type OutcomeKeeperOptions = {
  docker: RuntimeDocker
  file: string
  savedReports?: ReadonlyMap<string, ReplicaReport> | undefined
  volumeScope: string
  reconciler: Pick<ReconcilerHandle, 'memory' | 'wake'>
  log: Logger
  /** Unix ms. */
  now(): number
}

/** A container that survives its signal for this long has ignored it. */
const STOP_REQUEST_TTL_MS = 60_000

/** No command starts a port publisher again, so removing its container must. */
const keepsOutcome = ({ intent, service }: Replica): boolean =>
  intent === 'run' && service !== PORT_PUBLISHER

export type OutcomeKeeper = ReturnType<typeof createOutcomeKeeper>

export const createOutcomeKeeper = (options: OutcomeKeeperOptions) => {
  const { docker, file, volumeScope, log, now } = options
  const { memory, wake } = options.reconciler
  const queue = createRequestQueue(wake)
  /** By replica key: the time of a request to stop a container that is still running. */
  const stopRequests = new Map<string, number>()
  let outcomes = new Map<string, Outcome>()
  let isLoaded = false
  let isSaved = true
  /** What the requests of this pass still need once their outcomes are saved. */
  let completions: ((saved: Promise<void>) => void)[] = []

  const set = (key: string, outcome: Outcome | undefined): void => {
    if (outcome === outcomes.get(key)) return
    if (outcome) outcomes.set(key, outcome)
    else outcomes.delete(key)
    isSaved = false
  }

  const load = async (): Promise<void> => {
    const saved = await readOutcomes(file, options.savedReports)
    outcomes = saved.outcomes
    isSaved = !saved.isRecovered
    isLoaded = true
  }

  const advance = (replica: Replica, containers: readonly ObservedContainer[]): void => {
    const key = replicaKey(replica)
    const outcome = nextOutcome(outcomes.get(key), {
      replica,
      containers: containers.filter(({ taskId }) => taskId === replica.id),
      lastContainer: memory.lastContainers.get(replica.id),
      exitEvent: memory.exitEvents.get(replica.id),
      isStopRequested: stopRequests.has(key),
      now: now(),
    })
    if (outcome) stopRequests.delete(key)
    set(key, outcome)
  }

  const resume = (
    { key, awaitsDependencies }: ReplicaRequest,
    replicas: readonly Replica[],
  ): void => {
    const outcome = outcomes.get(key)
    stopRequests.delete(key)
    if (outcome) set(key, { ...outcome, isResuming: true, isRemoved: false, awaitsDependencies })
    for (const { id } of replicas.filter((replica) => replicaKey(replica) === key)) {
      updateHistory(memory, id, recordManualStart)
    }
  }

  /** Returns the removal itself, which must wait until the outcome is saved. */
  const remove = (request: ReplicaRequest, all: readonly ObservedContainer[]) => {
    const { key } = request
    const outcome = outcomes.get(key)
    const containers = all.filter(({ taskId }) => replicaKeyOfId(taskId) === key)
    if (!outcome || outcome.isResuming || containers.some(isUp)) {
      const error = new ReplicaRequestError('conflict', `remove ${key}: it is not stopped`)
      return (): Promise<void> => Promise.reject(error)
    }
    set(key, { ...outcome, isRemoved: true, volumes: [] })
    return (): Promise<void> => removeReplica(docker, request, containers, volumeScope)
  }

  const isIdle = (key: string, replicas: readonly Replica[]): boolean => {
    const tasks = replicas.filter((replica) => replicaKey(replica) === key)
    return tasks.length > 0 && tasks.every(({ id }) => !memory.activeSteps.has(id))
  }

  const outcomeOf = (replica: Replica): Outcome | undefined =>
    keepsOutcome(replica) ? outcomes.get(replicaKey(replica)) : undefined

  return {
    /** Resolves once the request is applied and saved. Rejects with ReplicaRequestError. */
    request: queue.submit,

    /** Marks the volumes of removed containers, before a new container can look for them. */
    async observe(containers: readonly ObservedContainer[]): Promise<void> {
      if (!isLoaded) await load()
      for (const [key, outcome] of outcomes) {
        const exists = containers.some(({ id }) => id === outcome.containerId)
        if (exists || outcome.volumes.length === 0) continue
        await markOutcomeVolumes(docker, outcome, volumeScope)
        set(key, { ...outcome, volumes: [] })
      }
    },

    /** Updates the outcomes and applies the requests. Returns the desired state by replica id. */
    plan(
      replicas: readonly Replica[],
      containers: readonly ObservedContainer[],
      assignments: HostAssignments,
    ): Map<string, Task['desiredState']> {
      const current = replicas.filter(keepsOutcome)
      const keys = new Set(current.map(replicaKey))
      for (const key of outcomes.keys()) {
        // A host that has lost its records gets the project back later.
        const isKnown = Object.hasOwn(assignments, projectOfKey(key))
        if (isKnown && !keys.has(key)) set(key, undefined)
      }
      for (const [key, at] of stopRequests) {
        const isAssigned = replicas.some((replica) => replicaKey(replica) === key)
        if (!isAssigned || now() - at > STOP_REQUEST_TTL_MS) stopRequests.delete(key)
      }
      for (const replica of current) advance(replica, containers)

      for (const request of queue.take((key) => isIdle(key, replicas))) {
        const { action, key, resolve, reject } = request
        if (action === 'stop') stopRequests.set(key, now())
        if (action === 'start') resume(request, current)
        const finish = action === 'remove' ? remove(request, containers) : undefined
        completions.push((saved) => void saved.then(finish).then(resolve, reject))
      }
      for (const replica of current) {
        if (stopRequests.has(replicaKey(replica))) advance(replica, containers)
      }

      return new Map(
        current.map((replica) => {
          const own = containers.filter(({ taskId }) => taskId === replica.id)
          return [replica.id, desiredStateOf(outcomeOf(replica), { replica, containers: own })]
        }),
      )
    },

    /** Records the planner's decision, and returns the replica as its outcome describes it. */
    report(
      replica: Replica,
      { decision }: PlannedTask,
      observed: ObservedReplica,
    ): ObservedReplica {
      const { state } = decision
      if (keepsOutcome(replica) && isFinalState(state)) {
        const outcome = recordFinalState(outcomeOf(replica), replica, { ...decision, state }, now())
        set(replicaKey(replica), outcome)
      }
      return withOutcome(observed, outcomeOf(replica))
    },

    /** Saves what has changed and answers the requests. A failed write is repeated in the next pass. */
    async save(): Promise<void> {
      const saved = isSaved ? Promise.resolve() : saveOutcomes(file, outcomes)
      isSaved = true
      for (const complete of completions) complete(saved)
      completions = []
      await saved.catch((error: unknown) => {
        isSaved = false
        log.warn({ error: describeError(error) }, 'could not save which replicas have ended')
      })
    },
  }
}

/** Lets the outcome describe the replica, whose container may be gone. */
const withOutcome = (observed: ObservedReplica, outcome: Outcome | undefined): ObservedReplica => {
  if (!outcome) return observed
  const { state, since, reason, exitCode } = outcome
  const { failure: _, hostFault: _fault, ...rest } = observed
  const known = { version: outcome.version, hasRun: exitCode !== undefined }
  if (outcome.isResuming) {
    // The scheduler applies `depends_on` to a replica that has not run.
    const hasRun = known.hasRun && !outcome.awaitsDependencies
    const awaits = outcome.awaitsDependencies && { awaitsDependencies: true }
    return { ...observed, ...known, ...awaits, hasRun, isReady: false }
  }
  // The replica is getting a new container.
  if (observed.status.state !== state) return observed
  const { exit_code: _code, ...status } = observed.status
  return {
    ...rest,
    ...known,
    isReady: state === 'done',
    ...(state === 'failed' && { failure: reason }),
    status: {
      ...status,
      since: new Date(since).toISOString(),
      last_reason: reason,
      reason_code: state === 'stopped' ? 'other' : 'exit',
      ...(exitCode !== undefined && { exit_code: exitCode }),
      ...(!observed.container && { no_container: true }),
      ...(outcome.isRemoved && { removed: true }),
    },
  }
}
