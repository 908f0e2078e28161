import { pause } from '../../src/lib/time.ts'

/** When a condition became true: a timestamp, `true` for now, or false or undefined for not yet. */
type Instant = number | boolean | undefined

/** The latest of several instants, once all of them have happened. */
export const latest = (instants: readonly Instant[]): Instant =>
  instants.every((at) => at !== undefined && at !== false)
    ? instants.some((at) => at === true) || Math.max(...(instants as number[]))
    : undefined

const POLL_MS = 10

/**
 * Polls the conditions every 10 ms until all hold, or until `timeoutS` after `began`. Returns when
 * each was first observed, or undefined for those that timed out.
 */
export const observeInstants = async <Name extends string>(
  conditions: Record<Name, () => Instant>,
  { startedAt, timeoutS, signal }: { startedAt: number; timeoutS: number; signal: AbortSignal },
): Promise<Record<Name, number | undefined>> => {
  const names = Object.keys(conditions) as Name[]
  const observed = {} as Record<Name, number | undefined>
  while (Date.now() - startedAt < timeoutS * 1000) {
    signal.throwIfAborted()
    for (const name of names) {
      if (observed[name] !== undefined) continue
      const at = conditions[name]()
      if (at === true) observed[name] = Date.now()
      else if (typeof at === 'number') observed[name] = at
    }
    if (names.every((name) => observed[name] !== undefined)) break
    await pause(POLL_MS)
  }
  return observed
}
