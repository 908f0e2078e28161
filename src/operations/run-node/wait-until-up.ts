import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { listWarnings } from '../../lib/steps.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { pause, pollUntil } from '../../lib/time.ts'
import { parseStatus } from '../../views/node-status.ts'

const POLL_MS = 200
/** Each check starts processes, which on a slow machine would take the CPU from the node. */
const SLOW_CHECK_MS = 2_000
const PAUSE_PER_SLOW_CHECK = 3

/** The outcome of starting a node. `address` is its `ip:port`. */
export type NodeStartResult =
  | { type: 'up'; address: string }
  | { type: 'exited'; exitCode: number }
  | { type: 'timeout'; warnings: string[] }
  | { type: 'interrupted' }

/** Polls a started node until it is up, has exited, or `timeoutMs` has passed. */
export const waitUntilUp = async (
  docker: Pick<Docker, 'inspectContainer' | 'readText'>,
  id: string,
  { timeoutMs, progress, signal }: { timeoutMs: number; progress: Progress; signal: AbortSignal },
): Promise<NodeStartResult> => {
  let warnings: string[] = []
  let readError: unknown
  const check = async (): Promise<NodeStartResult | undefined> => {
    readError = undefined
    try {
      const container = await inspectIfExists(docker, id)
      if (!container) return { type: 'exited', exitCode: 1 }
      const { State } = container
      // While Docker restarts the container its exit code is unknown, but it will soon exit again.
      if (!State.Running || State.Restarting) return { type: 'exited', exitCode: State.ExitCode }
      if ((await docker.readText(id, '/agent_up')) !== undefined) {
        const address = (await docker.readText(id, '/run/serfnode/me'))?.trim()
        if (address) return { type: 'up', address }
      }
      const status = parseStatus(await docker.readText(id, '/run/serfnode/status.json'))
      warnings = status ? listWarnings(status) : []
      progress.update([`node is ${status?.phase ?? 'starting'}`, ...warnings].join('; '))
    } catch (error) {
      // Reading fails between restarts, and if the container exits meanwhile. Engines report that
      // in many ways, so let the next poll decide.
      if (!isDockerError(error)) throw error
      const isTransient = error.retryable || error.code === 'not-found'
      if (!isTransient && ['unreachable', 'denied'].includes(error.code)) throw error
      if (!isTransient) readError = error
    }
    return undefined
  }
  const deadline = performance.now() + timeoutMs
  let checkMs = 0
  const checkSparingly = async (): Promise<NodeStartResult | undefined> => {
    if (checkMs > SLOW_CHECK_MS) {
      const remainingMs = Math.max(0, deadline - performance.now())
      await pause(Math.min(PAUSE_PER_SLOW_CHECK * checkMs, remainingMs), signal)
      if (signal.aborted) return undefined
    }
    const start = performance.now()
    const result = await check()
    checkMs = performance.now() - start
    return result
  }
  const result = await pollUntil(checkSparingly, { timeoutMs, intervalMs: POLL_MS, signal })
  if (result) return result
  if (signal.aborted) return { type: 'interrupted' }
  if (readError !== undefined) throw readError
  return { type: 'timeout', warnings }
}
