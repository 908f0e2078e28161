// Builds the view of its children that the rest of the node works from: statuses, ports and
// documents.
import type { ContainerInspect, PortMap } from '../../drivers/docker/container-types.ts'
import type { Logger } from '../../lib/log.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { ChildSettings } from '../../spec/types.ts'
import { newHistory } from '../reconciler/task-history.ts'
import { createStatusTracker, type TaskResult } from '../reconciler/task-status.ts'
import { hasNewImage } from '../reconciler/tracked-task.ts'
import { concurrentWriterWarnings, findOtherWriters } from '../volumes/concurrent-writers.ts'
import {
  type AdvertiseAt,
  type AdvertisedPorts,
  advertisedPorts,
  declaredPorts,
  proxiedPorts,
} from './advertised-ports.ts'
import { toChildTask } from './child-tasks.ts'
import { type ContainerDocument, childrenByName, nodeDocument } from './documents.ts'
import type { ObservedChildren } from './observe-children.ts'
import type { ParentNode } from './parent-node.ts'
import { remappedPortsWarning, unpublishedPortsWarning } from './port-warnings.ts'
import { classifyChildren, unavailablePorts } from './service-state.ts'

/** What the `supervisor` event reports about a child. */
export type ChildProcess = Pick<TaskStatus, 'name'> & {
  state: TaskStatus['state'] | 'unhealthy'
  /** The output of the health check of an unhealthy child. */
  output?: string
  /** Consecutive exits, failed starts and failed pulls. */
  failures: number
  pid?: number
  /** The code of its last exit. */
  exitCode?: number
}

export type ChildrenView = {
  /** In start order. */
  children: TaskStatus[]
  processes: ChildProcess[]
  /** False until the engine has answered once. Before that, nothing is known about the children. */
  isObserved: boolean
  /** The names of the children that are up. */
  up: string[]
  ports: AdvertisedPorts
  /**
   * Ports of unhealthy children, which the service does without. Absent if it is complete, or down.
   */
  out?: readonly string[]
  /** Ports that other hosts reach through this node's proxy. */
  proxiedPorts: readonly number[]
  /** For /me.json and /serfnode/parent.json. */
  me: ContainerDocument
  /** For /children_by_name.json. */
  childrenByName: Record<string, ContainerDocument>
  /** Why the engine cannot be queried now. The other fields then hold the last known state. */
  engineError?: string
}

export type ChildrenViewOptions = {
  node: ParentNode
  /** In start order. */
  children: readonly ChildSettings[]
  /** Where the service's address is: on the node itself, or on the host (SERVICE_IP). */
  advertiseAt: AdvertiseAt
  /** The ports that a relay publishes for the node. */
  relayed?: () => PortMap
  /** The ports on which the node itself listens. */
  nodePorts?: readonly number[]
  /** The port of the node's proxy. Its mapping on the host is not advertised. */
  proxyPort?: number
  log: Logger
  /** Called at once, and then whenever the view changes. */
  onChange: (view: ChildrenView) => void
  now: () => number
}

export type ChildrenViewPublisher = {
  current: () => ChildrenView
  update: (results: readonly TaskResult[], observed: ObservedChildren) => void
  setEngineError: (error: string | undefined) => void
  /** The node is stopping. Later calls of `update` are ignored. */
  markStopping: () => void
  /** All children have exited. */
  markStopped: () => void
}

/**
 * Builds a view from each pass of the reconciler, logs what has changed, and publishes views that
 * differ.
 */
export const createViewPublisher = (options: ChildrenViewOptions): ChildrenViewPublisher => {
  const { node, children, log, onChange, now } = options
  const statusTracker = createStatusTracker(log, now)
  const toStatuses = (results: readonly TaskResult[]) =>
    statusTracker.update(results).map(({ status }) => status)
  let isStopping = false
  let current: ChildrenView = {
    children: toStatuses(children.map((settings) => waitingForEngine(settings, node))),
    processes: [],
    isObserved: false,
    up: [],
    ...toPortsAndDocuments(options, { node: node.inspect, children: [] }),
  }
  let currentJson = JSON.stringify(current)
  onChange(current)

  const publish = (next: ChildrenView): void => {
    const nextJson = JSON.stringify(next)
    if (nextJson === currentJson) return
    current = next
    currentJson = nextJson
    onChange(next)
  }

  return {
    current: () => current,
    update(results, observed) {
      if (isStopping) return
      const health = classifyChildren(results, now())
      const out = unavailablePorts(toDeclaredPorts(children, results, observed), health)
      publish({
        children: toStatuses(addWarnings(results, observed, options)),
        processes: results.map(toChildProcess),
        isObserved: true,
        up: health.up,
        ...(out && { out }),
        ...toPortsAndDocuments(options, observed, out),
        ...(current.engineError !== undefined && { engineError: current.engineError }),
      })
    },
    setEngineError(engineError) {
      const { engineError: previous, ...rest } = current
      if (engineError === previous) return
      if (engineError === undefined) {
        log.info({}, 'the Docker engine answers again: children are restarted if needed')
      } else if (previous === undefined) {
        log.warn(
          { error: engineError },
          'could not query the Docker engine about the children: they are not restarted until it answers',
        )
      }
      publish({ ...rest, ...(engineError !== undefined && { engineError }) })
    },
    markStopping() {
      isStopping = true
      const since = new Date(now()).toISOString()
      const state = 'stopping' as const
      publish({
        ...current,
        children: current.children.map((status) =>
          status.state === 'running' ? { ...status, state, since } : status,
        ),
        processes: current.processes.map((child) =>
          child.state === 'running' || child.state === 'unhealthy' ? { ...child, state } : child,
        ),
        up: [],
      })
    },
    markStopped() {
      const processes = current.processes.map((child) =>
        child.state === 'backoff' ? child : { ...child, state: 'stopped' as const },
      )
      publish({ ...current, processes })
    },
  }
}

const waitingForEngine = (settings: ChildSettings, node: ParentNode): TaskResult => ({
  task: toChildTask(settings, { node, listAwaited: () => [] }),
  containers: [],
  history: newHistory(),
  decision: { state: 'waiting', waitingFor: ['the Docker engine'] },
  warnings: [],
})

const toPortsAndDocuments = (
  { node, children, advertiseAt, relayed, nodePorts = [], proxyPort = 0 }: ChildrenViewOptions,
  observed: Pick<ObservedChildren, 'node' | 'children'>,
  out: readonly string[] = [],
) => {
  const { [`${proxyPort}/tcp`]: _, ...published } = observed.node.NetworkSettings.Ports
  const advertised = advertisedPorts({ ...published, ...relayed?.() }, children, advertiseAt)
  const proxied = proxiedPorts(advertised, children, observed.children, [...nodePorts, proxyPort])
  return {
    ports: Object.fromEntries(Object.entries(advertised).filter(([port]) => !out.includes(port))),
    proxiedPorts: proxied.filter((port) => !out.includes(`${port}/tcp`)),
    me: nodeDocument(node.memberId, observed.node),
    childrenByName: childrenByName(node.memberId, observed.children, observed.node),
  }
}

/** Adds the warnings that only children have to those of the reconciler. */
const addWarnings = (
  results: readonly TaskResult[],
  observed: ObservedChildren,
  { node, children, relayed = () => ({}), now }: ChildrenViewOptions,
): TaskResult[] => {
  const otherWriters = findOtherWriters(observed.running, node.containerId, now())
  return results.map((result) => {
    const { task, decision } = result
    const { ports = [] } = children.find(({ name }) => name === task.id) ?? {}
    const inspect = findInspect(observed, result)
    const warnings = [
      ...result.warnings,
      decision.container && hasNewImage(task, decision.container)
        ? `there is a newer image ${task.image}; to use it, on its machine: docker restart ${node.containerName}`
        : undefined,
      unpublishedPortsWarning({ ports }, observed.node, relayed()),
      remappedPortsWarning({ ports }, relayed()),
      ...(inspect?.State.Running ? concurrentWriterWarnings(inspect, otherWriters) : []),
    ]
    return { ...result, warnings: warnings.filter((warning) => warning !== undefined) }
  })
}

const toDeclaredPorts = (
  children: readonly ChildSettings[],
  results: readonly TaskResult[],
  observed: ObservedChildren,
) =>
  children.map((settings) => {
    const result = results.find(({ task }) => task.id === settings.name)
    return {
      name: settings.name,
      ports: declaredPorts(settings, result && findInspect(observed, result)),
    }
  })

const findInspect = (
  { children }: ObservedChildren,
  { decision }: TaskResult,
): ContainerInspect | undefined => children.find(({ Id }) => Id === decision.container?.id)

const toChildProcess = ({
  task,
  history,
  decision: { state, container },
}: TaskResult): ChildProcess => {
  const { pid, exitCode, health } = container ?? {}
  const isUnhealthy = state === 'running' && health?.status === 'unhealthy'
  return {
    name: task.name,
    ...(isUnhealthy ? { state: 'unhealthy', output: health.output } : { state }),
    failures: history.failures + history.image.failures,
    ...(pid !== undefined && { pid }),
    ...(exitCode !== undefined && { exitCode }),
  }
}
