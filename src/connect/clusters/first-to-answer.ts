import { pause } from '../../lib/time.ts'

/**
 * Starts one attempt after another, without ending the earlier ones: the next when the last has
 * failed or has had `staggerMs`. Resolves to the first success, or to undefined if all fail. No attempt
 * starts after that, or after `signal` has aborted.
 */
export const firstToAnswer = <T>(
  attempts: readonly (() => Promise<T>)[],
  staggerMs: number,
  signal: AbortSignal,
): Promise<T | undefined> =>
  new Promise((resolve) => {
    const won = new AbortController()
    const win = (result: T | undefined): void => {
      won.abort()
      resolve(result)
    }
    const startAll = async (): Promise<void> => {
      const started: Promise<void>[] = []
      for (const attempt of attempts) {
        if (won.signal.aborted || signal.aborted) break
        // An attempt keeps its own reason.
        started.push(attempt().then(win, () => {}))
        await Promise.race([started.at(-1), pause(staggerMs, won.signal)])
      }
      await Promise.all(started)
      win(undefined)
    }
    void startAll()
  })
