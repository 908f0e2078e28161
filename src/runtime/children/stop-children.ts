import { isEngineOff } from '../../drivers/docker/errors.ts'
import { pause, waitAtMost } from '../../lib/time.ts'
import type { RuntimeDocker } from '../docker.ts'
import { isUp, type ObservedContainer, toObservedContainer } from '../observed-container.ts'
import { DEFAULT_GRACE_S } from '../remove-container.ts'
import { inspectChildren } from './observe-children.ts'

/** The engine needs a moment after SIGKILL. */
const KILL_MARGIN_MS = 500
/** The pause after a failed call. The next listing shows what must be retried. */
const RETRY_MS = 200

type StopDeadline = { until: number; now: () => number }

/**
 * Stops a node's children until none is up. Rejects with the last failure when the deadline passes.
 */
export const stopChildren = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'inspectContainer' | 'stopContainer'>,
  {
    nodeId,
    children,
    until,
    now,
  }: StopDeadline & { nodeId: string; children: readonly { name: string }[] },
): Promise<void> => {
  const positions = new Map(children.map(({ name }, index) => [name, index]))
  const position = ({ taskId }: ObservedContainer) =>
    positions.get(taskId) ?? Number.POSITIVE_INFINITY
  let failure: unknown
  do {
    try {
      const inspects = await waitAtMost(inspectChildren(docker, nodeId), until - now())
      if (!inspects) throw new Error('the Docker engine did not answer in time')
      const running = inspects
        .map(toObservedContainer)
        .filter((container) => isUp(container) || container.status === 'paused')
        .sort((a, b) => position(a) - position(b) || 0)
      if (running.length === 0) return
      await stopInReverse(docker, running, { until, now })
      failure = new Error('some children did not stop in time')
    } catch (error) {
      // Retrying would only delay the host's shutdown.
      if (isEngineOff(error)) throw error
      failure = error
      await pause(RETRY_MS)
    }
  } while (now() < until)
  throw failure
}

/**
 * Stops `containers`, which are in start order, from last to first, each with as much of its grace
 * period as the deadline allows. A slow container keeps its grace period, but the next one is
 * signalled in the meantime. Resolves when all have stopped or time is up; a failed stop counts as
 * finished.
 */
export const stopInReverse = async (
  docker: Pick<RuntimeDocker, 'stopContainer'>,
  containers: readonly ObservedContainer[],
  { until, now }: StopDeadline,
): Promise<void> => {
  const stops: Promise<unknown>[] = []
  const halfMs = (until - now()) / 2
  const stopOrder = [...containers].reverse()
  for (const [index, container] of stopOrder.entries()) {
    const leftMs = until - now()
    const allowedS = Math.max(0, Math.floor((leftMs - KILL_MARGIN_MS) / 1000))
    const timeoutS = Math.min(gracePeriodS(container), allowedS)
    const stop = docker.stopContainer(container.id, { timeoutS }).catch(() => pause(RETRY_MS))
    stops.push(stop)
    const remaining = stopOrder.slice(index + 1)
    if (remaining.length > 0)
      await waitAtMost(stop, maxWaitForPreviousMs(remaining, { leftMs, halfMs }))
  }
  await waitAtMost(Promise.all(stops), until - now())
}

/**
 * How long the `remaining` containers wait for the one that is stopping. All are signalled within
 * half of the time, because those that are stopped last are usually the databases. If there is more
 * time than all of them need, each gets its whole grace period before the next is signalled.
 */
export const maxWaitForPreviousMs = (
  remaining: readonly ObservedContainer[],
  { leftMs, halfMs }: { leftMs: number; halfMs: number },
): number => {
  const neededMs = remaining.reduce(
    (sum, container) => sum + gracePeriodS(container) * 1000 + KILL_MARGIN_MS,
    0,
  )
  return Math.max((leftMs - halfMs) / remaining.length, leftMs - neededMs)
}

const gracePeriodS = ({ stopTimeoutS = DEFAULT_GRACE_S }: ObservedContainer): number => stopTimeoutS
