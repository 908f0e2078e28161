import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { pause } from '../../lib/time.ts'
import { parseStatus } from '../node-status.ts'
import type { Progress } from '../output/progress.ts'

const LOOK_EVERY_MS = 200

/** How the start of a node went. `address` is its `ip:port`. */
export type NodeStartResult =
  | { type: 'up'; address: string }
  | { type: 'ended'; exitCode: number }
  | { type: 'late'; warnings: string[] }
  | { type: 'interrupted' }

/** Watches a node that was started until it is up, has ended, or `timeoutMs` are over. */
export const waitUntilUp = async (
  docker: Pick<Docker, 'inspectContainer' | 'readText'>,
  id: string,
  { timeoutMs, progress, signal }: { timeoutMs: number; progress: Progress; signal: AbortSignal },
): Promise<NodeStartResult> => {
  const start = performance.now()
  let warnings: string[] = []
  for (;;) {
    let trouble: unknown
    try {
      const found = await inspectIfExists(docker, id)
      if (!found) return { type: 'ended', exitCode: 1 }
      const { State } = found
      // While a restart policy starts it again, its exit code is not known; it soon ends once more.
      if (!State.Running || State.Restarting) return { type: 'ended', exitCode: State.ExitCode }
      if ((await docker.readText(id, '/agent_up')) !== undefined) {
        const address = (await docker.readText(id, '/run/serfnode/me'))?.trim()
        if (address) return { type: 'up', address }
      }
      const status = parseStatus(await docker.readText(id, '/run/serfnode/status.json'))
      warnings = status?.warnings ?? []
      progress.update([`node is ${status?.phase ?? 'starting'}`, ...warnings].join('; '))
    } catch (error) {
      // Its files cannot be read between two starts, nor when it ends while it is read. Engines have many
      // words for that, so the next look at the container tells.
      if (!isDockerError(error)) throw error
      const isPassing = error.retryable || error.code === 'not-found'
      if (!isPassing && ['unreachable', 'denied'].includes(error.code)) throw error
      if (!isPassing) trouble = error
    }
    if (signal.aborted) return { type: 'interrupted' }
    if (performance.now() - start > timeoutMs) {
      if (trouble !== undefined) throw trouble
      return { type: 'late', warnings }
    }
    await pause(LOOK_EVERY_MS, signal)
  }
}
