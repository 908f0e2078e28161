import { pause } from '../../src/lib/time.ts'
import { SetupError } from '../setup/errors.ts'
import type { ReportProgress } from '../setup/steps.ts'
import type { RunningNode } from './demo.ts'

type WaitUntilUpOptions = {
  /** For all nodes together. */
  withinMs: number
  /** Throws, with the reason, while the node is not up. */
  check(node: { name: string; port: number }): Promise<void>
  note: ReportProgress
  signal: AbortSignal
}

/** Waits until each node that publishes a port is up. Throws SetupError `not_ready`. */
export const waitUntilUp = async (
  nodes: readonly RunningNode[],
  { withinMs, check, note, signal }: WaitUntilUpOptions,
): Promise<void> => {
  const deadline = Date.now() + withinMs
  for (const { name, port } of nodes) {
    if (port === undefined) continue
    for (;;) {
      signal.throwIfAborted()
      try {
        await check({ name, port })
        break
      } catch (cause) {
        signal.throwIfAborted()
        const reason = cause instanceof Error ? cause.message : String(cause)
        note(`${name}: ${reason}`)
        if (Date.now() > deadline) {
          const hint = `for details: docker logs ${name}, and docker exec ${name} serfnode ps`
          const problem = `${name} is not up after ${withinMs / 1000} s`
          throw new SetupError('not_ready', `${problem}: ${reason}\n${hint}`)
        }
        await pause(300, signal)
      }
    }
  }
}
