import type { Docker } from '../../drivers/docker/client.ts'
import { pause } from '../../lib/time.ts'
import { readNodeFile } from '../engine/nodes.ts'
import { parseStatus, type ReportedChild, type ReportedNodeStatus } from '../node-status.ts'
import type { Progress } from '../output/progress.ts'

const LOOK_EVERY_MS = 200
/** A program with a mistake in its settings has ended by then. */
const STEADY_MS = 1_000
/** So long a look is taken at children for which nobody waits. */
export const QUICK_CHECK_MS = 3_000

type Reading = Pick<Docker, 'readText'>

/** The status of a node of the engine; undefined while its files cannot be read. */
export const fetchNodeStatus = async (
  docker: Reading,
  id: string,
): Promise<ReportedNodeStatus | undefined> =>
  parseStatus(await readNodeFile(docker, id, 'status.json'))

/** Whether all children run: only then a node tells others of its service. */
export const areChildrenUp = (status: ReportedNodeStatus | undefined): boolean =>
  status?.service_ip !== undefined

/** It has ended at least once, or could not be started. */
export const hasFailed = ({ state, last_reason }: ReportedChild): boolean =>
  state !== 'done' && last_reason !== undefined

/** It is not tried again. */
export const hasGivenUp = ({ state }: Pick<ReportedChild, 'state'>): boolean => state === 'failed'

const isDown = ({ state, health }: ReportedChild): boolean =>
  state !== 'done' && (state !== 'running' || (health?.status ?? 'healthy') !== 'healthy')

/**
 * Watches the children of a node that is up until all of them have run for a moment, or `timeoutMs` are
 * over; with `endsAtFailure`, or until one has failed. Resolves to those that are not up: none are known
 * of a node whose files cannot be read (any more).
 */
export const watchChildren = async (
  docker: Reading,
  id: string,
  options: { timeoutMs: number; endsAtFailure: boolean; progress: Progress; signal: AbortSignal },
): Promise<{ isUp: boolean; down: ReportedChild[] }> => {
  const { timeoutMs, endsAtFailure, progress, signal } = options
  const start = performance.now()
  let upSince: number | undefined
  let down: ReportedChild[] = []
  for (;;) {
    const status = await fetchNodeStatus(docker, id)
    const now = performance.now()
    upSince = areChildrenUp(status) ? (upSince ?? now) : undefined
    const { children = [] } = status ?? {}
    const isSteady = children.length === 0 || now - (upSince ?? now) >= STEADY_MS
    if (upSince !== undefined && isSteady) return { isUp: true, down: [] }
    // One that has just been started again runs, too.
    const late = children.filter((one) => isDown(one) || hasFailed(one))
    down = late.length > 0 ? late : children
    if (endsAtFailure && down.some(hasFailed)) return { isUp: false, down: down.filter(hasFailed) }
    // Nothing would change any more.
    if (down.some(hasGivenUp)) return { isUp: false, down: down.filter(hasGivenUp) }
    if (signal.aborted || now - start > timeoutMs) {
      return upSince === undefined ? { isUp: false, down } : { isUp: true, down: [] }
    }
    // A log would have a line for each start of a child that ends again and again.
    const whom = down.map(({ name, state }) => (progress.rewrites ? `${name} (${state})` : name))
    if (progress.rewrites || !endsAtFailure) progress.update(`waiting for ${whom.join(', ')}`)
    await pause(LOOK_EVERY_MS, signal)
  }
}
