import { pause } from '../../src/lib/time.ts'

/**
 * Calls `probe` every `everyMs` until it returns something other than undefined. A timestamp taken
 * right afterwards is late by at most `everyMs` plus the duration of one probe.
 */
export const until = async <T>(
  description: string,
  probe: () => T | undefined | Promise<T | undefined>,
  { withinMs = 30_000, everyMs = 1, signal }: UntilOptions,
): Promise<T> => {
  const deadline = performance.now() + withinMs
  for (;;) {
    signal.throwIfAborted()
    const result = await probe()
    if (result !== undefined) return result
    if (performance.now() > deadline)
      throw new Error(`timed out after ${withinMs} ms waiting until ${description}`)
    await pause(everyMs)
  }
}

type UntilOptions = { withinMs?: number; everyMs?: number; signal: AbortSignal }
