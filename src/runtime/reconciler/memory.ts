import type { ChildSettings, RestartPolicy } from '../../spec/types.ts'
import { childContainer } from '../children/child-container.ts'
import type { ObservedChildren } from '../children/observe-children.ts'
import {
  isUp,
  type ObservedContainer,
  type ParentNode,
  parseEngineTime,
  toObservedContainer,
} from '../observed-container.ts'
import { shareableMounts } from '../volumes/shareable-mounts.ts'
import type { LastLines } from './last-lines.ts'
import type { ManualAction } from './manual-actions.ts'
import { isUpToDate } from './plan.ts'
import { type FinalStates, isCompletion } from './restart-policy.ts'
import { type ActiveStep, primaryContainer, type ReconcileInput, type TrackedTask } from './task.ts'
import {
  newHistory,
  recordCompletion,
  recordExit,
  recordRunning,
  type TaskHistory,
} from './task-history.ts'

/** What the agent remembers from one look at the engine to the next. */
export type ReconcilerMemory = {
  histories: Map<string, TaskHistory>
  /** By child, or by container for one that is only removed. */
  busy: Map<string, ActiveStep>
  /** By container. */
  hands: Map<string, ManualAction>
  /** By child, its container as it was last seen. */
  last: Map<string, ObservedContainer>
  ends: FinalStates
  lines: LastLines
}

export const newMemory = (): ReconcilerMemory => ({
  histories: new Map(),
  busy: new Map(),
  hands: new Map(),
  last: new Map(),
  ends: new Map(),
  lines: new Map(),
})

/** What there is, and what is wanted of it. */
export type Stock = {
  containers: readonly ObservedContainer[]
  children: readonly ChildSettings[]
  /** What the child's container should be like, or what is missing to know that. */
  wantedOf(child: ChildSettings): Pick<TrackedTask, 'wanted' | 'missing'>
  /** Ids of images by their names. */
  images: ReadonlyMap<string, string>
  memory: ReconcilerMemory
  random?: (() => number) | undefined
} & Pick<ReconcileInput, 'now' | 'nodeStartedAt' | 'hasRole' | 'waitsFor' | 'apart'>

/** Matches what is there with what is wanted, and updates the memory. */
export const match = (stock: Stock): ReconcileInput => {
  const { containers, children, memory, now, nodeStartedAt, hasRole, waitsFor, apart } = stock
  const of = (name: string) => containers.filter(({ child }) => child === name)
  const facts = children.map((settings): TrackedTask => {
    const { name } = settings
    const known = {
      settings,
      ...stock.wantedOf(settings),
      containers: of(name),
      imageId: stock.images.get(settings.image),
      history: getHistory(memory, name),
    }
    const busy = memory.busy.get(name)
    const container = primaryContainer(known)
    if (container) memory.last.set(name, container)
    const history = remember(known.history, container, {
      now,
      random: stock.random,
      nodeStartedAt,
      hands: memory.hands,
      busy: busy !== undefined,
      restart: settings.restart,
      isOld: container !== undefined && !isUpToDate(known, container, { nodeStartedAt }),
    })
    memory.histories.set(name, history)
    return { ...known, history, ...(busy && { busy }) }
  })
  const names = new Set(children.map(({ name }) => name))
  return {
    now,
    nodeStartedAt,
    hasRole,
    waitsFor,
    children: facts,
    unwanted: containers.filter(({ child }) => !names.has(child)),
    hands: memory.hands,
    ends: memory.ends,
    ...(apart && { apart }),
  }
}

type Context = Pick<Stock, 'children' | 'memory' | 'now' | 'random' | 'hasRole' | 'waitsFor'> & {
  own: ParentNode
}

/** The children of a node, as the engine shows them and the node wants them. */
export const takeStock = (observation: ObservedChildren, context: Context): ReconcileInput => {
  // A node may be renamed while it runs, and another one take its name.
  const containerName = observation.own.Name.replace(/^\//, '')
  const own = { ...context.own, containerName, inspect: observation.own }
  const { children, memory, now, random, hasRole, waitsFor } = context
  return match({
    children,
    memory,
    now,
    random,
    hasRole,
    waitsFor,
    containers: observation.children.map(toObservedContainer),
    images: observation.images,
    nodeStartedAt: parseEngineTime(observation.own.State.StartedAt),
    wantedOf: (child) => wantedOrMissing(child, own, observation),
  })
}

/** Forgets children that are neither wanted nor there: one of that name is a new one. */
export const forgetOthers = (memory: ReconcilerMemory, names: ReadonlySet<string>): void => {
  for (const known of [memory.histories, memory.last, memory.lines]) {
    for (const name of known.keys()) if (!names.has(name)) known.delete(name)
  }
}

export const getHistory = (memory: ReconcilerMemory, name: string): TaskHistory =>
  memory.histories.get(name) ?? newHistory()

const remember = (
  history: TaskHistory,
  container: ObservedContainer | undefined,
  context: {
    now: number
    random?: (() => number) | undefined
    nodeStartedAt: number
    hands: ReadonlyMap<string, ManualAction>
    busy: boolean
    restart: RestartPolicy
    /** It runs on until its successor is made. */
    isOld: boolean
  },
): TaskHistory => {
  if (container && isUp(container)) {
    const after = recordRunning(history, container, context)
    // That it runs says nothing about the failures of its successor.
    const { failures, heldMs } = context.isOld ? history : after
    return { ...after, failures, heldMs }
  }
  // A container that ends during a step of ours was ended by that step.
  if (context.busy || container?.status !== 'exited') return history
  const hand = context.hands.get(container.id)
  const isOwnEnd = container.finishedAt > context.nodeStartedAt && hand !== 'stopped'
  if (isOwnEnd && isCompletion(context.restart, container.exitCode)) {
    return recordCompletion(history, container)
  }
  return recordExit(history, container, { ...context, hand })
}

/** The wanted container, or the missing ones from which it takes volumes. */
const wantedOrMissing = (
  settings: ChildSettings,
  own: ParentNode,
  { children, donors }: ObservedChildren,
): Pick<TrackedTask, 'wanted' | 'missing'> => {
  const givers = new Map([
    ...children.map((one) => [toObservedContainer(one).child, one.Mounts] as const),
    ...[...donors].map(([name, one]) => [name, shareableMounts(one.Mounts, own)] as const),
  ])
  const missing = settings.volumes_from.filter((name) => !givers.has(name))
  return missing.length > 0
    ? { wanted: undefined, missing }
    : { wanted: childContainer(settings, own, givers) }
}
