import type { ChildSettings, RestartPolicy } from '../config/types.ts'
import { type Ends, isSuccess } from './ends.ts'
import type { Hand } from './hand.ts'
import { type History, newHistory, sawExit, sawRunning, sawSuccess } from './history.ts'
import type { LastLines } from './last-lines.ts'
import type { Observation } from './observe.ts'
import { isRight } from './plan.ts'
import { shareableMounts } from './shareable.ts'
import { engineTime, isUp, type NodeFacts, type Seen, seen } from './types.ts'
import { wantedContainer } from './wanted.ts'
import { type Busy, type ChildFacts, keeper, type World } from './world.ts'

/** What the agent remembers from one look at the engine to the next. */
export type Memory = {
  histories: Map<string, History>
  /** By child, or by container for one that is only removed. */
  busy: Map<string, Busy>
  /** By container. */
  hands: Map<string, Hand>
  /** By child, its container as it was last seen. */
  last: Map<string, Seen>
  ends: Ends
  lines: LastLines
}

export const newMemory = (): Memory => ({
  histories: new Map(),
  busy: new Map(),
  hands: new Map(),
  last: new Map(),
  ends: new Map(),
  lines: new Map(),
})

/** What there is, and what is wanted of it. */
export type Stock = {
  containers: readonly Seen[]
  children: readonly ChildSettings[]
  /** What the child's container should be like, or what is missing to know that. */
  wantedOf(child: ChildSettings): Pick<ChildFacts, 'wanted' | 'missing'>
  /** Ids of images by their names. */
  images: ReadonlyMap<string, string>
  memory: Memory
  random?: (() => number) | undefined
} & Pick<World, 'now' | 'nodeStartedAt' | 'hasRole' | 'waitsFor' | 'apart'>

/** Matches what is there with what is wanted, and updates the memory. */
export const match = (stock: Stock): World => {
  const { containers, children, memory, now, nodeStartedAt, hasRole, waitsFor, apart } = stock
  const of = (name: string) => containers.filter(({ child }) => child === name)
  const facts = children.map((settings): ChildFacts => {
    const { name } = settings
    const known = {
      settings,
      ...stock.wantedOf(settings),
      containers: of(name),
      imageId: stock.images.get(settings.image),
      history: historyOf(memory, name),
    }
    const busy = memory.busy.get(name)
    const container = keeper(known)
    if (container) memory.last.set(name, container)
    const history = remember(known.history, container, {
      now,
      random: stock.random,
      nodeStartedAt,
      hands: memory.hands,
      busy: busy !== undefined,
      restart: settings.restart,
      isOld: container !== undefined && !isRight(known, container, { nodeStartedAt }),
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
  own: NodeFacts
}

/** The children of a node, as the engine shows them and the node wants them. */
export const takeStock = (observation: Observation, context: Context): World => {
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
    containers: observation.children.map(seen),
    images: observation.images,
    nodeStartedAt: engineTime(observation.own.State.StartedAt),
    wantedOf: (child) => wantedOrMissing(child, own, observation),
  })
}

/** Forgets children that are neither wanted nor there: one of that name is a new one. */
export const forgetOthers = (memory: Memory, names: ReadonlySet<string>): void => {
  for (const known of [memory.histories, memory.last, memory.lines]) {
    for (const name of known.keys()) if (!names.has(name)) known.delete(name)
  }
}

export const historyOf = (memory: Memory, name: string): History =>
  memory.histories.get(name) ?? newHistory()

const remember = (
  history: History,
  container: Seen | undefined,
  context: {
    now: number
    random?: (() => number) | undefined
    nodeStartedAt: number
    hands: ReadonlyMap<string, Hand>
    busy: boolean
    restart: RestartPolicy
    /** It runs on until its successor is made. */
    isOld: boolean
  },
): History => {
  if (container && isUp(container)) {
    const after = sawRunning(history, container, context)
    // That it runs says nothing about the failures of its successor.
    const { failures, heldMs } = context.isOld ? history : after
    return { ...after, failures, heldMs }
  }
  // A container that ends during a step of ours was ended by that step.
  if (context.busy || container?.status !== 'exited') return history
  const hand = context.hands.get(container.id)
  const isOwnEnd = container.finishedAt > context.nodeStartedAt && hand !== 'stopped'
  if (isOwnEnd && isSuccess(context.restart, container.exitCode)) {
    return sawSuccess(history, container)
  }
  return sawExit(history, container, { ...context, hand })
}

/** The wanted container, or the missing ones from which it takes volumes. */
const wantedOrMissing = (
  settings: ChildSettings,
  own: NodeFacts,
  { children, donors }: Observation,
): Pick<ChildFacts, 'wanted' | 'missing'> => {
  const givers = new Map([
    ...children.map((one) => [seen(one).child, one.Mounts] as const),
    ...[...donors].map(([name, one]) => [name, shareableMounts(one.Mounts, own)] as const),
  ])
  const missing = settings.volumes_from.filter((name) => !givers.has(name))
  return missing.length > 0
    ? { wanted: undefined, missing }
    : { wanted: wantedContainer(settings, own, givers) }
}
