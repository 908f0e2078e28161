import type { ContainerInspect, PortMap } from '../../drivers/docker/container-types.ts'
import type { Logger } from '../../lib/log.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { ParentNode } from '../observed-container.ts'
import type { LastLines } from '../reconciler/last-lines.ts'
import { childrenUp, hasNewImage, type TaskDecision } from '../reconciler/plan.ts'
import { type LoggedStatus, logStatusChange } from '../reconciler/status-log.ts'
import type { ReconcileInput, TrackedTask } from '../reconciler/task.ts'
import { newHistory } from '../reconciler/task-history.ts'
import { toTaskStatus } from '../reconciler/task-status.ts'
import { concurrentWriterWarnings, findOtherWriters } from '../volumes/concurrent-writers.ts'
import {
  type AdvertiseAt,
  type AdvertisedPorts,
  advertisedPorts,
  proxiedPorts,
} from './advertised-ports.ts'
import { type ContainerDocument, childrenByName, nodeDocument } from './documents.ts'
import type { ObservedChildren } from './observe-children.ts'
import { remappedPortsWarning, unpublishedPortsWarning } from './port-warnings.ts'
import { declaredPorts, unavailablePorts } from './ports-out.ts'

/** What the event `supervisor` reports of a child; see `events/supervisor-payload`. */
export type ChildProcess = Pick<TaskStatus, 'name'> & {
  state: TaskStatus['state'] | 'unhealthy'
  /** What the health check of an unhealthy one has printed. */
  output?: string
  /** Ends, failed starts and failed pulls in a row. */
  failures: number
  pid?: number
  /** Of its last end. */
  exitCode?: number
}

/** All that the rest of the node needs to know about its children. */
export type ChildrenView = {
  /** In start order. */
  children: TaskStatus[]
  processes: ChildProcess[]
  /** Whether the engine was asked: before that nothing is known of the children. */
  looked: boolean
  /** The names of the children that are up. */
  up: string[]
  ports: AdvertisedPorts
  /** Ports that the service goes on without, since their children are ill; absent: it is whole, or down. */
  out?: readonly string[]
  /** Ports that other hosts reach by the forwarder of this node. */
  forwarded: readonly number[]
  /** For /me.json and /serfnode/parent.json. */
  me: ContainerDocument
  /** For /children_by_name.json. */
  childrenByName: Record<string, ContainerDocument>
  /** Why the engine cannot be asked now; the rest is what was known last. */
  trouble?: string
}

export type ChildrenViewPublisher = {
  current: () => ChildrenView
  show: (
    world: ReconcileInput,
    decisions: Map<string, TaskDecision>,
    observation: ObservedChildren,
    warnings: (child: string) => string[],
  ) => void
  trouble: (trouble: string | undefined) => void
  stopping: () => void
  /** After `stopping`: all children have ended. */
  stopped: () => void
}

/** Makes a view of each look at the engine, logs what changed, and hands on views that differ. */
export const createViewPublisher = (options: {
  own: ParentNode
  children: readonly ChildSettings[]
  advertiseAt: AdvertiseAt
  relayed?: () => PortMap
  /** On which the node itself listens. */
  nodePorts?: readonly number[]
  /** Of the node's forwarder; nobody is told where its host has it. */
  forwarderPort?: number
  lastLines?: LastLines
  log: Logger
  onChange: (view: ChildrenView) => void
  now: () => number
}): ChildrenViewPublisher => {
  const { own, children, advertiseAt, lastLines, log, onChange, now } = options
  const { relayed = () => ({}), nodePorts = [], forwarderPort = 0 } = options
  const logged = new Map<string, LoggedStatus>()
  let stopping = false

  const statusOf = (
    child: TrackedTask,
    decision: TaskDecision,
    extra: {
      stoppedByHand: boolean
      warnings: string[]
      lastLines?: readonly string[] | undefined
    },
  ): TaskStatus => {
    const before = logged.get(child.settings.name)
    const status = toTaskStatus(child, decision, {
      now: now(),
      nodeContainer: own.containerName,
      before: before?.status,
      ...extra,
    })
    const { failures, heldMs, image } = child.history
    const after = { status, failures: failures + image.failures, heldMs }
    logged.set(status.name, after)
    if (before) logStatusChange(log, before, after)
    return status
  }

  const publishedOf = ({ NetworkSettings }: ContainerInspect): PortMap => {
    const { [`${forwarderPort}/tcp`]: _, ...published } = NetworkSettings.Ports
    return { ...published, ...relayed() }
  }

  const documents = (
    inspect: ContainerInspect,
    containers: readonly ContainerInspect[],
    out: readonly string[] = [],
  ) => {
    const all = advertisedPorts(publishedOf(inspect), children, advertiseAt)
    const forwarded = proxiedPorts(all, children, containers, [...nodePorts, forwarderPort])
    return {
      ports: Object.fromEntries(Object.entries(all).filter(([port]) => !out.includes(port))),
      forwarded: forwarded.filter((port) => !out.includes(`${port}/tcp`)),
      me: nodeDocument(own.memberId, inspect),
      childrenByName: childrenByName(own.memberId, containers, inspect),
    }
  }

  let current: ChildrenView = {
    children: children.map((settings) =>
      statusOf(
        { settings, containers: [], history: newHistory() },
        { state: 'waiting', waitingFor: ['the Docker engine'] },
        { stoppedByHand: false, warnings: [] },
      ),
    ),
    processes: [],
    looked: false,
    up: [],
    ...documents(own.inspect, []),
  }
  let text = JSON.stringify(current)
  onChange(current)

  const tell = (next: ChildrenView): void => {
    const nextText = JSON.stringify(next)
    if (nextText === text) return
    current = next
    text = nextText
    onChange(next)
  }

  return {
    current: () => current,
    show(world, decisions, observation, warnings) {
      if (stopping) return
      const others = findOtherWriters(observation.running, own.containerId, now())
      const statuses = world.children.flatMap((child) => {
        const { name } = child.settings
        const decision = decisions.get(name)
        if (!decision) return []
        const stoppedByHand = decision.state === 'stopped'
        const unpublished = [
          unpublishedPortsWarning(child.settings, observation.own, relayed()) ?? [],
          remappedPortsWarning(child.settings, relayed()) ?? [],
        ].flat()
        const id = decision.container?.id
        const inspect = observation.children.find(({ Id }) => Id === id)
        const shared = inspect?.State.Running ? concurrentWriterWarnings(inspect, others) : []
        const old = decision.container && hasNewImage(child, decision.container)
        const newer = old ? newImageWarning(child.settings, own) : []
        const all = [...warnings(name)].concat(newer, unpublished, shared)
        return statusOf(child, decision, {
          stoppedByHand,
          warnings: all,
          lastLines: lastLines?.get(name)?.lines,
        })
      })
      const seen = childrenUp(world, decisions)
      const out = unavailablePorts(portsOf(world, decisions, observation), seen)
      tell({
        children: statuses,
        processes: world.children.map((child) => processOf(child, decisions)),
        looked: true,
        up: seen.up,
        ...(out && { out }),
        ...documents(observation.own, observation.children, out),
        ...(current.trouble !== undefined && { trouble: current.trouble }),
      })
    },
    trouble(trouble) {
      if (trouble === current.trouble) return
      if (trouble === undefined)
        log.info({}, 'the Docker engine answers again: children are restarted if needed')
      else if (current.trouble === undefined) {
        log.warn(
          { error: trouble },
          'could not ask the Docker engine about the children: they are not restarted until it answers',
        )
      }
      const { trouble: _, ...rest } = current
      tell({ ...rest, ...(trouble !== undefined && { trouble }) })
    },
    stopping() {
      stopping = true
      const since = new Date(now()).toISOString()
      const statuses = current.children.map((status) =>
        status.state === 'running' ? { ...status, state: 'stopping' as const, since } : status,
      )
      const processes = current.processes.map((one) =>
        one.state === 'running' || one.state === 'unhealthy'
          ? { ...one, state: 'stopping' as const }
          : one,
      )
      tell({ ...current, children: statuses, processes, up: [] })
    },
    stopped() {
      const processes = current.processes.map((one) =>
        one.state === 'backoff' ? one : { ...one, state: 'stopped' as const },
      )
      tell({ ...current, processes })
    },
  }
}

const portsOf = (
  { children }: ReconcileInput,
  decisions: ReadonlyMap<string, TaskDecision>,
  observation: ObservedChildren,
) =>
  children.map(({ settings }) => {
    const id = decisions.get(settings.name)?.container?.id
    const container = observation.children.find(({ Id }) => Id === id)
    return { name: settings.name, ports: declaredPorts(settings, container) }
  })

const newImageWarning = ({ image }: ChildSettings, { containerName }: ParentNode): string[] => [
  `there is a newer image ${image}; to use it: docker restart ${containerName}`,
]

const processOf = (
  { settings, history }: TrackedTask,
  decisions: ReadonlyMap<string, TaskDecision>,
): ChildProcess => {
  const { state = 'waiting', container } = decisions.get(settings.name) ?? {}
  const { pid, exitCode } = container ?? {}
  const isIll = state === 'running' && container?.health?.status === 'unhealthy'
  return {
    name: settings.name,
    ...(isIll ? { state: 'unhealthy', output: container?.health?.output ?? '' } : { state }),
    failures: history.failures + history.image.failures,
    ...(pid !== undefined && { pid }),
    ...(exitCode !== undefined && { exitCode }),
  }
}
