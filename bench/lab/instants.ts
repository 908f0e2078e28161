import { pause } from '../../src/lib/time.ts'

/** When a thing has happened: an instant, `true` for just now, or not yet. */
export type Instant = number | boolean | undefined

/** The last of several instants, when all have happened. */
export const lastOf = (instants: readonly Instant[]): Instant =>
  instants.every((at) => at !== undefined && at !== false)
    ? instants.some((at) => at === true) || Math.max(...(instants as number[]))
    : undefined

const LOOK_MS = 10

/**
 * Looks every 10 ms until each of them has happened, and for `boundS` after `began` at most. Gives
 * when each was first seen to be so; undefined for what was not.
 */
export const instantsOf = async <Name extends string>(
  things: Record<Name, () => Instant>,
  { began, boundS, signal }: { began: number; boundS: number; signal: AbortSignal },
): Promise<Record<Name, number | undefined>> => {
  const names = Object.keys(things) as Name[]
  const seen = {} as Record<Name, number | undefined>
  while (Date.now() - began < boundS * 1000) {
    signal.throwIfAborted()
    for (const name of names) {
      if (seen[name] !== undefined) continue
      const at = things[name]()
      if (at === true) seen[name] = Date.now()
      else if (typeof at === 'number') seen[name] = at
    }
    if (names.every((name) => seen[name] !== undefined)) break
    await pause(LOOK_MS)
  }
  return seen
}
