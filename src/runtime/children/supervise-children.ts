import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { PortMap } from '../../drivers/docker/container-types.ts'
import { isEngineOff } from '../../drivers/docker/errors.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import {
  isUp,
  type ParentNode,
  parseEngineTime,
  toObservedContainer,
} from '../observed-container.ts'
import { createExecutor, type FilesOf } from '../reconciler/executor.ts'
import { readFinalStates, saveFinalStates } from '../reconciler/final-states-file.ts'
import { readLastLines } from '../reconciler/last-lines.ts'
import { recordManualAction } from '../reconciler/manual-actions.ts'
import { getHistory, newMemory, type ReconcilerMemory, takeStock } from '../reconciler/memory.ts'
import { plan, type ReconcilePlan } from '../reconciler/plan.ts'
import { finalStatesToPersist } from '../reconciler/restart-policy.ts'
import { createEarlyChecks } from '../reconciler/startup-probes.ts'
import type { ReconcileInput } from '../reconciler/task.ts'
import { recordImageReady, recordProbeSuccess } from '../reconciler/task-history.ts'
import { watchContainers } from '../reconciler/watch-containers.ts'
import { isSwarmTask } from '../swarm-task.ts'
import { nodeVolumeScope } from '../volumes/owned-volumes.ts'
import type { AdvertiseAt } from './advertised-ports.ts'
import { startAutoRemoveHelper } from './auto-remove.ts'
import { type ChildrenView, createViewPublisher } from './children-view.ts'
import { inspectChildren, observeChildren } from './observe-children.ts'
import { findOrphans, type Orphan, removableOrphans, removeOrphans } from './orphans.ts'
import { RETRY_MS, stopInReverse, waitAtMost } from './stop-children.ts'
import { removeChildrenOfSwarmTask } from './swarm-cleanup.ts'

export type SuperviseChildrenOptions = {
  docker: RuntimeDocker
  own: ParentNode
  /** In start order. */
  children: readonly ChildSettings[]
  roles: {
    /** Whether another node serves this role now. */
    has: (role: string) => boolean
    /** Something about the roles may have changed. */
    changes?: (signal: AbortSignal) => AsyncIterable<unknown>
  }
  /** What must be there before any child starts for the first time; undefined: nothing. */
  waitsFor?: () => string | undefined
  /** Whether children that are stopped are to start again with the node, whatever they say themselves. */
  isDrained?: () => boolean
  /** Files for a child besides its configs and secrets. One whose files cannot be had is not started. */
  filesOf?: FilesOf
  /** Where it is remembered which children ended for good, for the next start of the node. */
  endsFile?: string
  /** Where the service's address is: the node's own, or one of the host (SERVICE_IP). */
  advertiseAt: AdvertiseAt
  /** What is published for the node by another container. */
  relayed?: () => PortMap
  /** On which the node itself listens. */
  nodePorts?: readonly number[]
  /** Of the node's forwarder; nobody is told where its host has it. */
  forwarderPort?: number
  log: Logger
  /** Ends the supervision and leaves the children as they are. */
  signal: AbortSignal
  /** Called at once, and then whenever something in the view differs. */
  onChange: (view: ChildrenView) => void
  /** Unix ms that never go back. */
  now?: () => number
  random?: () => number
  relistMs?: number
}

export type ChildSupervisor = {
  view: () => ChildrenView
  /** Looks at the engine and the roles now. */
  wake: () => void
  /**
   * Ends the supervision and stops the children, the last first. They are kept, unless the node was
   * started with `--rm`. Never rejects.
   */
  stopAll: (options: { deadlineMs: number }) => Promise<void>
  /** Resolves when the supervision has ended; rejects only for a bug in Serfnode. */
  done: Promise<void>
}

const SWEEPS = 3
/** How often to look whether others have removed what is left of a node before this one. */
const MOST_LOOKS = 50
const DOCKER_RETRY = { firstMs: 500, maxMs: 10_000 }

/**
 * Brings the node's children up and keeps them as `children` asks, adopting what an earlier
 * agent left. Whatever the engine answers, the supervision goes on until `signal` or `stopAll`.
 */
export const superviseChildren = (options: SuperviseChildrenOptions): ChildSupervisor => {
  const { docker, own, children, log, roles, random, endsFile } = options
  const now = options.now ?? (() => performance.timeOrigin + performance.now())
  const halt = new AbortController()
  const signal = AbortSignal.any([options.signal, halt.signal])
  const wake = createWaker()
  const memory = newMemory()
  const views = createViewPublisher({ ...options, lastLines: memory.lines, now })
  const { memberId } = own
  const onDone = wake.now
  const filesOf: FilesOf = async (child) => [
    ...givenFiles(children.find(({ name }) => name === child)),
    ...((await options.filesOf?.(child)) ?? []),
  ]
  const tasks = createExecutor({
    docker,
    memberId,
    memory,
    filesOf,
    log,
    now,
    random,
    signal,
    onDone,
  })
  const early = createEarlyChecks({
    docker,
    signal,
    onSuccess: (child, run) => {
      memory.histories.set(child, recordProbeSuccess(getHistory(memory, child), run))
      wake.now()
    },
  })
  let sweeps = 0
  let isRenamed = own.isRenamed ?? false

  /** Those of a node with `--rm` are being removed with their volumes, of which none is to be taken over. */
  const orphansOfOurs = async (): Promise<Orphan[]> => {
    for (let tries = 0; ; tries++) {
      const left = removableOrphans(await findOrphans(docker), own)
      if (tries >= MOST_LOOKS || !left.some(({ isGoing }) => isGoing)) return left
      await pause(RETRY_MS, signal)
      signal.throwIfAborted()
    }
  }

  const sweep = async (): Promise<void> => {
    if (sweeps >= SWEEPS) return
    const left = await orphansOfOurs()
    const failures = await removeOrphans(docker, left, log, { heir: nodeVolumeScope(own.inspect) })
    sweeps = failures.length === 0 ? SWEEPS : sweeps + 1
  }

  const keepEnds = async (
    world: ReconcileInput,
    decisions: ReconcilePlan['decisions'],
  ): Promise<void> => {
    const ends = finalStatesToPersist(memory.ends, world.children, decisions)
    if (ends === memory.ends || options.isDrained?.()) return
    memory.ends = ends
    if (!endsFile) return
    await saveFinalStates(endsFile, ends).catch((error: unknown) => {
      log.warn(
        { error: describeError(error) },
        'could not save which children have exited for good',
      )
    })
  }

  const round = async (): Promise<number> => {
    // First: an orphan may still use a volume that a child is about to use.
    await sweep()
    const ended = tasks.ended()
    const observation = await observeChildren(docker, own.containerId, options.children)
    await lookForImages(docker, options.children, memory)
    signal.throwIfAborted()
    if (isRenamed) {
      const up = observation.children.map(toObservedContainer).filter(isUp)
      for (const child of up) tasks.tellMe(child, observation.own)
      isRenamed = false
    }
    // A step that ended meanwhile is not in what was seen: it would be planned a second time.
    if (tasks.ended() !== ended) return now()
    const context = {
      ...options,
      memory,
      now: now(),
      hasRole: roles.has,
      waitsFor: options.waitsFor?.(),
    }
    const world = takeStock(observation, context)
    await readLastLines(docker, world.children, memory.lines)
    const { decisions, steps, wakeAt } = plan(world)
    early.want(world.children, decisions)
    await keepEnds(world, decisions)
    views.show(world, decisions, observation, tasks.warnings)
    for (const step of steps) tasks.begin(step, observation.own)
    return wakeAt
  }

  const run = async (): Promise<void> => {
    if (endsFile) memory.ends = await readFinalStates(endsFile)
    for (let failures = 0; !signal.aborted; ) {
      let waitMs = options.relistMs ?? 10_000
      try {
        const wakeAt = await round()
        waitMs = Math.min(waitMs, Math.max(0, wakeAt - now()))
        failures = 0
        views.trouble(undefined)
      } catch (error) {
        if (signal.aborted) return
        views.trouble(describeError(error))
        waitMs = backoffMs(failures++, DOCKER_RETRY, random)
      }
      await wake.next(waitMs, signal)
    }
  }

  const watching = watchContainers(docker, {
    label: `${LABEL.owner}=${own.containerId}`,
    since: parseEngineTime(own.inspect.State.StartedAt) / 1000,
    onOpen: wake.now,
    onEvent: (event) => {
      recordManualAction(memory.hands, event, tasks.isOurs)
      wake.now()
    },
    log,
    signal,
  })
  const followRoles = async (): Promise<void> => {
    for await (const _ of roles.changes?.(signal) ?? []) wake.now()
  }
  const done = Promise.all([run(), watching, followRoles()]).then(() => tasks.settled())
  done.catch(() => {
    // Callers that wait for `done` get the error; stopAll only needs the end.
  })

  const stopAll: ChildSupervisor['stopAll'] = async ({ deadlineMs }) => {
    const until = now() + deadlineMs
    halt.abort(new Error('the node stops'))
    views.stopping()
    const helped = children.length > 0 ? startAutoRemoveHelper(docker, own, log) : undefined
    // A start under way may finish: cut off, the child could come up after the list below is made.
    await waitAtMost(
      done.catch(() => {}),
      deadlineMs / 4,
    )
    try {
      await stopUntilNoneIsUp(until)
      views.stopped()
      log.info({ ms: Math.round(now() - until + deadlineMs) }, 'the children are stopped')
    } catch (error) {
      if (isEngineOff(error)) {
        log.info({}, 'the Docker engine is shutting down and stops the children itself')
        return
      }
      log.error({ error: describeError(error) }, 'could not stop the children')
    }
    if (helped) await waitAtMost(helped, until - now())
    if (!isSwarmTask(own.inspect.Config.Labels)) return
    // Beyond the deadline, too: Swarm does not say how long it waits, and nobody may come after this node.
    await Promise.allSettled([done])
    await removeChildrenOfSwarmTask(docker, own, log)
  }

  const stopUntilNoneIsUp = async (until: number): Promise<void> => {
    const order = new Map(options.children.map(({ name }, at) => [name, at]))
    const place = (name: string) => order.get(name) ?? Number.POSITIVE_INFINITY
    let failure: unknown
    do {
      try {
        const children = await waitAtMost(inspectChildren(docker, own.containerId), until - now())
        if (!children) throw new Error('the Docker engine did not answer in time')
        const up = children
          .map(toObservedContainer)
          .filter((one) => isUp(one) || one.status === 'paused')
          .sort((a, b) => place(a.child) - place(b.child) || 0)
        if (up.length === 0) return
        await stopInReverse(docker, up, { until, now })
        failure = new Error('some children did not stop in time')
      } catch (error) {
        // Waiting would only delay the host's shutdown.
        if (isEngineOff(error)) throw error
        failure = error
        await pause(RETRY_MS)
      }
    } while (now() < until)
    throw failure
  }

  return { view: views.current, wake: wake.now, stopAll, done }
}

/** An image that is there by other means, such as `docker build`, ends the wait for a pull. */
const lookForImages = async (
  docker: Pick<RuntimeDocker, 'inspectImage'>,
  children: readonly ChildSettings[],
  memory: ReconcilerMemory,
): Promise<void> => {
  for (const { name, image } of children) {
    const history = getHistory(memory, name)
    const missing = history.image.failures > 0 && !memory.busy.has(name)
    if (missing && (await docker.inspectImage(image))) {
      memory.histories.set(name, recordImageReady(history))
    }
  }
}

const givenFiles = (child: ChildSettings | undefined): FileToWrite[] =>
  (child?.files ?? []).map(({ path, ...file }) => ({ name: path.replace(/^\/+/, ''), ...file }))
