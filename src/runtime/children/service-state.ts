// Decides from the state of its children whether a node advertises its service, and with which
// ports.
import type { TaskStatus } from '../../spec/task/status.ts'
import { isHealthy } from '../reconciler/health-policy.ts'
import type { PlannedTask } from '../reconciler/plan-types.ts'
import { hasSettled } from '../reconciler/task-history.ts'
import type { AdvertisedPorts } from './advertised-ports.ts'

type NodeServiceState = {
  /** Whether other nodes may see the service. */
  up: boolean
  ports: AdvertisedPorts
  /** The ports of unhealthy children. */
  out: readonly string[]
}

type ChildrenByHealth = { up: string[]; unhealthy: string[] }

/**
 * The service is up while every child is, or while it can do without the ports in `out`. Undefined
 * keeps the last report valid: before the first observation, because an earlier agent may have
 * reported children that are still running; and once the node is stopping, because that hides the
 * service anyway.
 */
export const toServiceState = (
  view: {
    isObserved: boolean
    children: readonly TaskStatus[]
    up: readonly string[]
    ports: AdvertisedPorts
    out?: readonly string[]
  },
  stop: AbortSignal,
): NodeServiceState | undefined => {
  const { isObserved, children, up, ports, out } = view
  if (!isObserved || stop.aborted) return undefined
  return { up: up.length === children.length || out !== undefined, ports, out: out ?? [] }
}

/**
 * `up` names the children that are healthy or done, `unhealthy` those that are running but not
 * healthy. A child that has just restarted is in neither until it has settled.
 */
export const classifyChildren = (tasks: readonly PlannedTask[], now: number): ChildrenByHealth => {
  const result: ChildrenByHealth = { up: [], unhealthy: [] }
  for (const {
    task,
    history,
    decision: { state, container },
  } of tasks) {
    if (state === 'done') result.up.push(task.name)
    if (state !== 'running' || !hasSettled(history, now)) continue
    result[container && !isHealthy(container, history) ? 'unhealthy' : 'up'].push(task.name)
  }
  return result
}

/**
 * The ports that the service does without while some children are unhealthy. Undefined if none is
 * unhealthy, if nothing useful would remain, or if another child is down.
 */
export const unavailablePorts = (
  children: readonly { name: string; ports: readonly string[] }[],
  { up, unhealthy }: ChildrenByHealth,
): string[] | undefined => {
  if (unhealthy.length === 0 || up.length + unhealthy.length < children.length) return undefined
  const collectPorts = (names: readonly string[]) =>
    new Set(children.filter(({ name }) => names.includes(name)).flatMap(({ ports }) => ports))
  const available = collectPorts(up)
  const unavailable = [...collectPorts(unhealthy)].filter((port) => !available.has(port))
  return available.size > 0 || (up.length > 0 && unavailable.length === 0) ? unavailable : undefined
}
