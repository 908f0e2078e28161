import type { ChildSettings } from '../../spec/types.ts'
import type { DesiredContainer } from '../children/child-container.ts'
import { isExternalContainer } from '../children/observe-children.ts'
import { isUp, type ObservedContainer } from '../observed-container.ts'
import { waitsFor } from './dependencies.ts'
import { isHealthy, unhealthyRestartAt } from './health-policy.ts'
import { findFinalState } from './restart-policy.ts'
import {
  type ActiveStep,
  primaryContainer,
  type ReconcileInput,
  type TaskState,
  type TrackedTask,
} from './task.ts'
import { hasSettled, STABLE_MS } from './task-history.ts'

export type ReconcileStep =
  | {
      type: 'create'
      child: string
      settings: ChildSettings
      wanted: DesiredContainer
      replaces: ObservedContainer[]
    }
  | { type: 'start'; child: string; container: ObservedContainer }
  | { type: 'reattach'; child: string; container: ObservedContainer }
  /** It has been unhealthy for too long. */
  | { type: 'revive'; child: string; container: ObservedContainer }
  /** Asks for a newer image of a child that was there before the node started. */
  | { type: 'renew'; child: string; settings: ChildSettings }
  | { type: 'remove'; child: string; container: ObservedContainer }

/** The state of a child, and the next step for it, if any. */
export type TaskDecision = {
  state: TaskState
  container?: ObservedContainer
  step?: ReconcileStep
  waitingFor?: string[]
  nextTry?: number
  /** When time alone may change this decision. */
  wakeAt?: number
}

export type ReconcilePlan = {
  decisions: Map<string, TaskDecision>
  steps: ReconcileStep[]
  wakeAt: number
}

// A registry that hangs must not keep the children after it from starting.
const HOLD_FOR_PULL_MS = 60_000

/** Compares what is wanted with what is there, and decides what to do now. */
export const plan = (world: ReconcileInput): ReconcilePlan => {
  const decisions = new Map<string, TaskDecision>()
  let held: string | undefined
  for (const child of world.children) {
    const decision = decide(child, world, held)
    decisions.set(child.settings.name, decision)
    if (!world.apart && holdsNext(child, decision, world.now)) held ??= child.settings.name
  }
  const all = [...decisions.values()]
  return {
    decisions,
    steps: [...removals(world, decisions), ...all.flatMap(({ step }) => step ?? [])],
    wakeAt: Math.min(...all.map(({ wakeAt }) => wakeAt ?? Number.POSITIVE_INFINITY)),
  }
}

const decide = (
  child: TrackedTask,
  world: ReconcileInput,
  held: string | undefined,
): TaskDecision => {
  const container = primaryContainer(child)
  if (child.busy)
    return { ...whileBusy(child, child.busy, world.now), ...(container && { container }) }
  if (!container) return begin(child, world, held)
  if (mayBeOld(child, container, world)) {
    const { settings } = child
    return { state: 'pulling', container, step: { type: 'renew', child: settings.name, settings } }
  }
  const decision = isUpToDate(child, container, world)
    ? keep(child, container, world, held)
    : replace(child, container, world, held)
  return { container, ...decision }
}

/** `pull: always` asks at each start of the node, not only when a container is made. */
const mayBeOld = (
  { settings, history }: TrackedTask,
  { startedAt }: ObservedContainer,
  { nodeStartedAt }: ReconcileInput,
): boolean =>
  settings.pull === 'always' && startedAt > 0 && startedAt < nodeStartedAt && !history.image.renewed

const whileBusy = (
  { history }: TrackedTask,
  { state, since }: ActiveStep,
  now: number,
): TaskDecision => ({
  // A child that runs on while its successor's image is pulled is running.
  state: state === 'pulling' && history.run ? 'running' : state,
  ...(state === 'pulling' &&
    since + HOLD_FOR_PULL_MS > now && { wakeAt: since + HOLD_FOR_PULL_MS }),
})

/** While it is not known what the container should be like, it is left as it is. */
export const isUpToDate = (
  child: Pick<TrackedTask, 'wanted' | 'imageId'>,
  container: ObservedContainer,
  { nodeStartedAt }: Pick<ReconcileInput, 'nodeStartedAt'>,
): boolean => {
  const { wanted } = child
  if (container.status === 'dead') return false
  if (!wanted) return true
  // Nobody expects a child to be replaced while its node runs.
  const isFromBefore = container.startedAt < nodeStartedAt
  return container.spec === wanted.spec && !(isFromBefore && hasNewImage(child, container))
}

/** Whether the name of its image is that of another one by now. */
export const hasNewImage = (
  { imageId }: Pick<TrackedTask, 'imageId'>,
  { madeOf }: Pick<ObservedContainer, 'madeOf'>,
): boolean => imageId !== undefined && madeOf !== undefined && imageId !== madeOf

const keep = (
  child: TrackedTask,
  container: ObservedContainer,
  world: ReconcileInput,
  held?: string,
): TaskDecision => {
  const { name } = child.settings
  const { history } = child
  switch (container.status) {
    case 'paused':
      return { state: 'paused' }
    case 'removing':
    case 'dead':
      return { state: 'stopping' }
    case 'running':
    case 'restarting': {
      const stale = !world.apart && container.startedAt < world.nodeStartedAt
      if (!stale || history.reattached === container.id) return running(child, container, world)
      if (history.notBefore > world.now) return backoff(history.notBefore)
      return { state: 'starting', step: { type: 'reattach', child: name, container } }
    }
    case 'created':
    case 'exited': {
      const end = findFinalState(child, container, world)
      if (end) return { state: end }
      const gate = gateOf(child, world, held) ?? later(history.notBefore, world.now)
      return gate ?? { state: 'starting', step: { type: 'start', child: name, container } }
    }
  }
}

const running = (
  { settings, history }: TrackedTask,
  container: ObservedContainer,
  { now }: ReconcileInput,
): TaskDecision => {
  if (!history.run) return { state: 'running' }
  const { since, upAt } = history.run
  const illUntil = unhealthyRestartAt(history.health, settings.restart_unhealthy)
  if (illUntil <= now) {
    return { state: 'starting', step: { type: 'revive', child: settings.name, container } }
  }
  const steadyAt = history.failures > 0 ? since + STABLE_MS : 0
  const wakeAt = Math.min(...[upAt, steadyAt, illUntil].filter((at) => at > now))
  return { state: 'running', ...(wakeAt < Number.POSITIVE_INFINITY && { wakeAt }) }
}

/** The old container stays up until the new one can be made. */
const replace = (
  child: TrackedTask,
  old: ObservedContainer,
  world: ReconcileInput,
  held?: string,
): TaskDecision => {
  const decision = begin(child, world, held)
  return decision.step || !isUp(old) ? decision : { ...decision, state: 'running' }
}

const begin = (child: TrackedTask, world: ReconcileInput, held?: string): TaskDecision => {
  const { history, wanted, containers, settings } = child
  const gate =
    gateOf(child, world, held) ??
    later(Math.max(history.notBefore, history.image.notBefore), world.now)
  if (gate) return gate
  if (!wanted) {
    const waitingFor = child.missing?.map((from) => {
      return isExternalContainer(from) ? from.replace(':', ' ') : `the volumes of child ${from}`
    })
    return { state: 'waiting', waitingFor: waitingFor ?? [] }
  }
  return {
    state: 'starting',
    step: { type: 'create', child: settings.name, settings, wanted, replaces: containers },
  }
}

const gateOf = (
  child: TrackedTask,
  world: ReconcileInput,
  held?: string,
): TaskDecision | undefined => {
  const waitingFor = waitsFor(child, world, held)
  return waitingFor.length > 0 ? { state: 'waiting', waitingFor } : undefined
}

const later = (at: number, now: number): TaskDecision | undefined =>
  at > now ? backoff(at) : undefined

const backoff = (at: number): TaskDecision => ({ state: 'backoff', nextTry: at, wakeAt: at })

/** In the first round a child goes after the ones before it, unless those cannot start now. */
const holdsNext = (
  { history, busy }: TrackedTask,
  decision: TaskDecision,
  now: number,
): boolean => {
  if (history.started) return false
  if (busy?.state === 'pulling') return now - busy.since < HOLD_FOR_PULL_MS
  return busy !== undefined || decision.step !== undefined
}

const removals = (world: ReconcileInput, decisions: Map<string, TaskDecision>): ReconcileStep[] => {
  const spare = world.children.flatMap((child) => {
    const { container, step } = decisions.get(child.settings.name) ?? {}
    // What is being replaced goes with its replacement.
    if (child.busy || step?.type === 'create') return []
    return child.containers.filter(({ id }) => id !== container?.id)
  })
  return [...spare, ...world.unwanted]
    .filter(({ status }) => status !== 'removing')
    .map((container) => ({ type: 'remove', child: container.child, container }))
}

/**
 * The names of the children that are well, or have done what they were there for; one that has failed must
 * first run for a while. `ill`: those that run, but are not healthy.
 */
export const childrenUp = (
  { children, now }: Pick<ReconcileInput, 'children' | 'now'>,
  decisions: ReconcilePlan['decisions'],
): { up: string[]; ill: string[] } => {
  const found = { up: [] as string[], ill: [] as string[] }
  for (const { settings, history } of children) {
    const { state, container } = decisions.get(settings.name) ?? {}
    const isRunning = state === 'running' && hasSettled(history, now)
    if (state !== 'done' && !isRunning) continue
    const isIll = isRunning && container !== undefined && !isHealthy(container, history)
    found[isIll ? 'ill' : 'up'].push(settings.name)
  }
  return found
}
