import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { findEngineHint } from '../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'
import type { ObservedContainer } from '../observed-container.ts'
import { getHistory, type ReconcilerMemory } from './memory.ts'
import type { ReconcileStep } from './plan.ts'
import { executeStep, writeMe } from './steps.ts'
import {
  recordFailure,
  recordImageFailure,
  recordImageReady,
  type TaskHistory,
} from './task-history.ts'

// The engine's event of what we did comes a little after its answer.
const OURS_MS = 2000
const REMOVE_AGAIN_MS = 5000

/** The files that a child gets before each start, by paths from the root. */
export type FilesOf = (child: string) => Promise<readonly FileToWrite[]>

export type StepExecutor = {
  /** Starts the step unless one is under way for the same thing. */
  begin: (step: ReconcileStep, own: ContainerInspect) => void
  /** Has a child that runs know who its node is now. */
  tellMe: (container: ObservedContainer, own: ContainerInspect) => void
  /** Whether we are stopping, restarting or removing this container, or just did. */
  isOurs: (containerId: string) => boolean
  warnings: (child: string) => string[]
  /** How many steps have ended. */
  ended: () => number
  settled: () => Promise<void>
}

/** The steps under way, at most one a child, and what their outcomes leave in the memory. */
export const createExecutor = (options: {
  docker: RuntimeDocker
  /** Of the node; `id` in the files. Absent: there are no such files. */
  memberId?: string
  memory: ReconcilerMemory
  /** What a child gets before each start. */
  filesOf: FilesOf
  log: Logger
  now: () => number
  random?: (() => number) | undefined
  signal: AbortSignal
  /** A step ended, or came to another state. */
  onDone: () => void
}): StepExecutor => {
  const { docker, memberId, memory, filesOf, log, now, random, signal, onDone } = options
  const running = new Set<Promise<void>>()
  const oursUntil = new Map<string, number>()
  const warnings = new Map<string, Map<string, string>>()
  let ended = 0

  const change = (child: string, by: (history: TaskHistory) => TaskHistory): void => {
    memory.histories.set(child, by(getHistory(memory, child)))
  }
  const warn = (child: string, topic: string, text?: string): void => {
    const topics = warnings.get(child) ?? new Map<string, string>()
    if (text === undefined) topics.delete(topic)
    else topics.set(topic, text)
    warnings.set(child, topics)
  }

  const work = async (step: ReconcileStep, key: string, own: ContainerInspect): Promise<void> => {
    const { child } = step
    const handled: string[] = []
    const name = step.type === 'remove' ? step.container.name : child
    try {
      if (STARTS.has(step.type)) change(child, asked)
      await executeStep(step, {
        docker,
        memberId,
        own,
        files: () => filesOf(child),
        imageReady: getHistory(memory, child).image.ready,
        last: memory.last.get(child),
        signal,
        onState: (state) => {
          memory.busy.set(key, { state, since: now() })
          onDone()
        },
        onImage: () => change(child, recordImageReady),
        onWarning: (topic, text) => warn(child, topic, text),
        onHand: (id) => {
          handled.push(id)
          oursUntil.set(id, Number.POSITIVE_INFINITY)
        },
      })
      change(child, (history) => outcome(history, step))
      const message = done(step)
      if (message) log.info({ child, step: step.type }, message)
    } catch (error) {
      if (signal.aborted) return
      if (step.type === 'remove') {
        log.warn(
          { container: name, error: describeError(error) },
          'could not remove a container, trying again',
        )
        await pause(REMOVE_AGAIN_MS, signal)
      } else {
        const advice = findEngineHint(error)
        const reason = advice ? `${describeError(error)} (${advice})` : describeError(error)
        // The image may have gone since it was last asked for.
        const isLost = step.type === 'create' && isDockerError(error, 'not-found')
        if (isLost) change(child, (history) => recordImageReady(history, false))
        const note =
          error instanceof TaskError && error.code === 'image' ? recordImageFailure : recordFailure
        change(child, (history) => note(history, reason, { now: now(), random }))
      }
    } finally {
      for (const id of handled) oursUntil.set(id, now() + OURS_MS)
    }
  }

  return {
    begin(step, own) {
      const key = step.type === 'remove' ? step.container.id : step.child
      if (memory.busy.has(key)) return
      memory.busy.set(key, { state: 'starting', since: now() })
      const task = work(step, key, own).finally(() => {
        memory.busy.delete(key)
        ended++
        running.delete(task)
        onDone()
      })
      running.add(task)
    },
    tellMe(container, own) {
      const { child } = container
      const onWarning = (topic: string, text?: string): void => warn(child, topic, text)
      const task = writeMe(container, { docker, memberId, own, onWarning }).finally(() => {
        running.delete(task)
      })
      running.add(task)
    },
    isOurs(id) {
      const until = oursUntil.get(id)
      if (until !== undefined && until < now()) oursUntil.delete(id)
      return oursUntil.has(id)
    },
    warnings: (child) => [...(warnings.get(child)?.values() ?? [])],
    ended: () => ended,
    async settled() {
      await Promise.all(running)
    },
  }
}

const STARTS: ReadonlySet<ReconcileStep['type']> = new Set(['start', 'reattach', 'revive'])

const asked = (history: TaskHistory): TaskHistory => ({ ...history, asked: true })

const outcome = (history: TaskHistory, step: ReconcileStep): TaskHistory => {
  switch (step.type) {
    case 'create': {
      const reason = whyNew(step) ?? 'its container was removed'
      // The next create asks for the image again: it may have been removed, or be newer.
      return recordImageReady(history.started ? because(history, reason) : history, false)
    }
    case 'reattach':
      return { ...because(history, 'its node has a new network'), reattached: step.container.id }
    case 'revive': {
      const { health } = history
      return {
        ...because(history, UNHEALTHY),
        ...(health && { health: { ...health, restarts: health.restarts + 1 } }),
      }
    }
    default:
      return history
  }
}

const UNHEALTHY = 'restarted, since it was unhealthy'

/** Why a container takes the place of another; undefined: it does not. */
const whyNew = ({
  replaces,
  wanted,
  settings,
}: Extract<ReconcileStep, { type: 'create' }>): string | undefined => {
  const [old] = replaces
  if (!old) return undefined
  return old.spec === wanted.spec && old.status !== 'dead'
    ? `recreated with a newer image ${settings.image}`
    : 'recreated, since it changed'
}

/** Why we start it again though it did not fail; a failure that goes on is the better reason. */
const because = (history: TaskHistory, reason: string): TaskHistory =>
  history.failures > 0 ? history : { ...history, reason }

/** What the child's own change of state does not tell. */
const done = (step: ReconcileStep): string | undefined => {
  switch (step.type) {
    case 'start':
    case 'renew':
      return undefined
    case 'create': {
      const why = whyNew(step)
      return why && `child ${step.child}: ${why}`
    }
    case 'revive':
      return `child ${step.child}: ${UNHEALTHY}`
    case 'reattach':
      return `child ${step.child}: restarted, because its node has a new network`
    case 'remove':
      return `removed ${step.container.name}, which this node does not need${
        step.container.own.length > 0 ? '; its volumes are left: see serfnode gc' : ''
      }`
  }
}
