import { readNodeFile } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { pollUntil } from '../../lib/time.ts'
import { childContainerName } from '../../runtime/labels.ts'
import {
  parseStatus,
  type ReportedChild,
  type ReportedNodeStatus,
} from '../../views/node-status.ts'

const POLL_MS = 200
/** A misconfigured program usually exits within this time. */
const STEADY_MS = 1_000
/** How long to watch children that the command does not wait for. */
export const QUICK_CHECK_MS = 3_000

type FileReader = Pick<Docker, 'readText'>

/** Reads a node's status file. Undefined while it cannot be read. */
export const fetchNodeStatus = async (
  docker: FileReader,
  id: string,
): Promise<ReportedNodeStatus | undefined> =>
  parseStatus(await readNodeFile(docker, id, 'status.json'))

/** A node advertises its service address only while all its children are running. */
export const areChildrenUp = (status: ReportedNodeStatus | undefined): boolean =>
  status?.service_ip !== undefined

/** Whether the child has exited at least once, or could not be started. */
export const hasFailed = ({ state, last_reason }: ReportedChild): boolean =>
  state !== 'done' && last_reason !== undefined

/** Whether the node has stopped restarting the child. */
export const hasGivenUp = ({ state }: Pick<ReportedChild, 'state'>): boolean => state === 'failed'

const isDown = ({ state, health }: ReportedChild): boolean =>
  state !== 'done' && (state !== 'running' || (health?.status ?? 'healthy') !== 'healthy')

/** A host also lists its replicas as children, but a failed job says nothing about its node. */
const isOwnChild = ({ name, container }: ReportedChild): boolean =>
  container.startsWith(childContainerName(name, ''))

/**
 * Polls a node's children until all have stayed up briefly or `timeoutMs` has passed; with
 * `stopOnFailure`, also until one fails. `down` lists those that are not up, and is empty if the
 * node's status cannot be read.
 */
export const watchChildren = async (
  docker: FileReader,
  id: string,
  options: { timeoutMs: number; stopOnFailure: boolean; progress: Progress; signal: AbortSignal },
): Promise<{ isUp: boolean; down: ReportedChild[] }> => {
  const { timeoutMs, stopOnFailure, progress, signal } = options
  let upSince: number | undefined
  let down: ReportedChild[] = []
  const check = async () => {
    const status = await fetchNodeStatus(docker, id)
    const now = performance.now()
    upSince = areChildrenUp(status) ? (upSince ?? now) : undefined
    const { children = [] } = status ?? {}
    const isSteady = children.length === 0 || now - (upSince ?? now) >= STEADY_MS
    if (upSince !== undefined && isSteady) return { isUp: true, down: [] }
    const own = children.filter(isOwnChild)
    // A child that has just been restarted is running too, so also look at past failures.
    const suspects = own.filter((child) => isDown(child) || hasFailed(child))
    down = suspects.length > 0 ? suspects : own
    if (down.length === 0) return undefined
    if (stopOnFailure && down.some(hasFailed)) return { isUp: false, down: down.filter(hasFailed) }
    // Such a child is not restarted, so there is no point in waiting.
    if (down.some(hasGivenUp)) return { isUp: false, down: down.filter(hasGivenUp) }
    // Without a terminal, showing states would log a line for each restart of a crash-looping
    // child.
    const pending = down.map(({ name, state }) => (progress.rewrites ? `${name} (${state})` : name))
    if (progress.rewrites || !stopOnFailure) progress.update(`waiting for ${pending.join(', ')}`)
    return undefined
  }
  const result = await pollUntil(check, { timeoutMs, intervalMs: POLL_MS, signal })
  return result ?? (upSince === undefined ? { isUp: false, down } : { isUp: true, down: [] })
}
