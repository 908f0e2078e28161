// Feeds a node's children to the reconciler, publishes their state, and stops them with the node.

import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { isEngineOff } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import { monotonicNow, RESYNC_MS, waitAtMost } from '../../lib/time.ts'
import { isFinalState, type TaskStatus } from '../../spec/task/status.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { RuntimeDocker } from '../docker.ts'
import { isSwarmTask, LABEL } from '../labels.ts'
import { isUp, parseEngineTime } from '../observed-container.ts'
import {
  createReconciler,
  type DesiredTasks,
  type ReconcilerHandle,
  type TaskSource,
} from '../reconciler/reconciler.ts'
import type { TaskResult } from '../reconciler/task-status.ts'
import { startAutoRemoveHelper } from './auto-remove.ts'
import { toChildTasks } from './child-tasks.ts'
import {
  type ChildrenView,
  type ChildrenViewOptions,
  type ChildrenViewPublisher,
  createViewPublisher,
} from './children-view.ts'
import { listAwaited, type MissingLookup, nextWaitEnd } from './dependencies.ts'
import { type ObservedChildren, observeChildren } from './observe-children.ts'
import { createOrphanSweeper } from './orphans.ts'
import { stopChildren } from './stop-children.ts'
import { removeChildrenOfSwarmTask } from './swarm-cleanup.ts'

export type SuperviseChildrenOptions = Omit<ChildrenViewOptions, 'now'> & {
  docker: RuntimeDocker
  /** The roles and services that the children need or want. */
  dependencies: {
    findMissing: MissingLookup
    /** Yields whenever the answer of `findMissing` may have changed. */
    changes?: (signal: AbortSignal) => AsyncIterable<unknown>
  }
  /** What all children wait for before their first start, if anything. */
  startBlocker?: () => string | undefined
  /**
   * Children that are stopped for a drain start again with the node, whatever their restart policy.
   */
  isDrained?: () => boolean
  /**
   * Files for a child besides its configs and secrets. If this rejects, the child is not started.
   */
  extraFiles?: (child: string) => Promise<readonly FileToWrite[]>
  /** Where the children that have finished are saved for the next start of the node. */
  finalStatesFile?: string
  /** Where their restarts are saved. */
  restartsFile?: string
  /** Ends the supervision and leaves the children as they are. */
  signal: AbortSignal
  /** Unix ms that never go backwards. */
  now?: () => number
  random?: () => number
  resyncMs?: number
}

export type ChildSupervisor = {
  view: () => ChildrenView
  /** Reconciles now. */
  wake: () => void
  /**
   * Ends the supervision and stops the children in reverse order. Their containers are kept, unless
   * the node was started with `--rm` or by Docker Swarm. Never rejects.
   */
  stopAll: (options: { deadlineMs: number }) => Promise<void>
  /** Resolves when the supervision has ended. Rejects only for a bug in Serfnode. */
  done: Promise<void>
}

/** No event says that another container has appeared, or has stopped writing to a child's volume. */
const RECHECK_MS = 10_000
/** Such a container is usually there when the child starts. */
const NEW_RUN_MS = 30_000

/**
 * Starts the node's children and keeps them running, adopting the containers of an earlier agent.
 * No error of the engine ends the supervision; only `signal` and `stopAll` do.
 */
export const superviseChildren = (options: SuperviseChildrenOptions): ChildSupervisor => {
  const { children, advertiseAt, relayed, nodePorts, proxyPort, onChange } = options
  const { startBlocker, extraFiles } = options
  const { docker, node, dependencies, log, random, finalStatesFile, now = monotonicNow } = options
  const halt = new AbortController()
  const signal = AbortSignal.any([options.signal, halt.signal])
  const publisher = createViewPublisher({
    node,
    children,
    advertiseAt,
    relayed,
    nodePorts,
    proxyPort,
    log,
    onChange,
    now,
  })
  const reconciler = createReconciler({
    docker,
    label: `${LABEL.owner}=${node.containerId}`,
    // Replaying events reveals manual stops from before this agent started.
    eventsSince: parseEngineTime(node.inspect.State.StartedAt),
    resyncMs: options.resyncMs ?? RESYNC_MS,
    finalStatesFile,
    infersFinalStates: true,
    restartsFile: options.restartsFile,
    ignoresFinalStates: options.isDrained,
    log,
    signal,
    now,
    random,
  })
  const followDependencies = async (): Promise<void> => {
    for await (const _ of dependencies.changes?.(signal) ?? []) reconciler.wake()
  }
  const source = createChildSource(
    { docker, node, children, dependencies, startBlocker, extraFiles, log, now, signal },
    reconciler,
    publisher,
  )
  const done = Promise.all([reconciler.run(source), followDependencies()]).then(() => {})
  const ended = done.catch(() => {
    // Callers that await `done` get the error. Shutdown only needs to know that it has settled.
  })

  return {
    view: publisher.current,
    wake: reconciler.wake,
    stopAll: async ({ deadlineMs }) => {
      halt.abort(new Error('the node is stopping'))
      await shutDown({ docker, node, children, log, now }, { deadlineMs, publisher, ended })
    },
    done,
  }
}

type ChildrenContext = Required<
  Pick<SuperviseChildrenOptions, 'docker' | 'node' | 'children' | 'log' | 'now'>
>

const createChildSource = (
  options: ChildrenContext &
    Pick<SuperviseChildrenOptions, 'dependencies' | 'startBlocker' | 'extraFiles' | 'signal'>,
  reconciler: ReconcilerHandle,
  publisher: ChildrenViewPublisher,
): TaskSource<ObservedChildren, DesiredTasks & { observed: ObservedChildren }> => {
  const { docker, node, children, dependencies, extraFiles, now } = options
  const startedAt = now()
  let elapsedMs = 0
  let hasStaleMeFiles = node.isRenamed ?? false

  /** Tells children that are already running the node's new member name. */
  const refreshMeFiles = (results: readonly TaskResult[]): void => {
    for (const { task, containers } of results) {
      for (const container of containers.filter(isUp)) reconciler.refreshMeFile(task, container)
    }
    hasStaleMeFiles = false
  }

  return {
    // An orphan may still be using a volume that a child is about to mount.
    prepare: createOrphanSweeper(options),
    observe: () => observeChildren(docker, node.containerId, children),
    desiredTasks: (observed) => {
      elapsedMs = now() - startedAt
      const context = {
        node,
        listAwaited: (child: ChildSettings) =>
          listAwaited(child, dependencies.findMissing, elapsedMs),
        startBlocker: options.startBlocker?.(),
        extraFiles,
      }
      return { ...toChildTasks(children, observed, context), observed }
    },
    report: ({ observed }, { tasks }) => {
      if (hasStaleMeFiles) refreshMeFiles(tasks)
      publisher.update(tasks, observed)
      const isIdle = publisher.current().children.every((child) => isAtRest(child, Date.now()))
      const recheckAt = isIdle ? Number.POSITIVE_INFINITY : now() + RECHECK_MS
      return Math.min(startedAt + nextWaitEnd(children, elapsedMs), recheckAt)
    },
    onPassSucceeded: () => publisher.setEngineError(undefined),
    onPassFailed: publisher.setEngineError,
  }
}

const isAtRest = ({ state, since, warnings }: TaskStatus, nowMs: number): boolean =>
  isFinalState(state) ||
  (state === 'running' && warnings.length === 0 && nowMs - Date.parse(since) > NEW_RUN_MS)

const shutDown = async (
  { docker, node, children, log, now }: ChildrenContext,
  {
    deadlineMs,
    publisher,
    ended,
  }: { deadlineMs: number; publisher: ChildrenViewPublisher; ended: Promise<void> },
): Promise<void> => {
  const until = now() + deadlineMs
  publisher.markStopping()
  const helperStarted = children.length > 0 ? startAutoRemoveHelper(docker, node, log) : undefined
  // Let a start in progress finish. Otherwise the child could come up after the children are
  // listed.
  await waitAtMost(ended, deadlineMs / 4)
  try {
    await stopChildren(docker, { nodeId: node.containerId, children, until, now })
    publisher.markStopped()
    log.info({ ms: Math.round(now() - until + deadlineMs) }, 'the children are stopped')
  } catch (error) {
    if (isEngineOff(error)) {
      log.info({}, 'the Docker engine is shutting down and stops the children itself')
      return
    }
    log.error({ error: describeError(error) }, 'could not stop the children')
  }
  if (helperStarted) await waitAtMost(helperStarted, until - now())
  if (!isSwarmTask(node.inspect.Config.Labels)) return
  // This ignores the deadline: Swarm does not say how long it waits, and no node may follow this
  // one.
  await ended
  await removeChildrenOfSwarmTask(docker, node, log)
}
