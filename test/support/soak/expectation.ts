// What the user may expect to run, given their commands and how those ended.
import type { Deployment, Expectation } from './invariants/replicas.ts'
import { expectExactly } from './invariants/replicas.ts'
import type { Intent, Situation } from './kinds/kind.ts'

export type Knowledge = Pick<Situation, 'current' | 'previous' | 'builds'>

/** A command that fails, or has not ended yet, may take effect or not. */
export const expectAfter = (
  current: Deployment,
  outcome: Intent['outcome'],
  hasSucceeded: boolean,
): Expectation => {
  const before = expectExactly(current)
  if (hasSucceeded) return { ...before, ...outcome }
  const either = (field: keyof Deployment) => [current[field], ...(outcome?.[field] ?? [])]
  return { release: either('release'), build: either('build'), replicas: either('replicas') }
}

/** What the user knows after a step, in which the cluster has come to run `found`. */
export const learn = (
  { current, previous, builds }: Knowledge,
  file: Intent['file'],
  found: Deployment,
): Knowledge => ({
  current: found,
  previous: found.release === current.release ? previous : current,
  builds:
    file === undefined
      ? builds
      : found.build === file.build && found.release === file.release
        ? [file.build]
        : [...new Set([...builds, file.build])],
})

/** Without a fault a good command succeeds, and a broken release never does. */
export const findWrongExit = (
  { argv, outcome }: Intent,
  { code, stderr }: { code: number | null; stderr: string },
  hasFault: boolean,
): string[] => {
  if (code === 0) return outcome ? [] : [`${argv.join(' ')} succeeded, but must fail`]
  return outcome && !hasFault ? [`${argv.join(' ')} failed: ${stderr.trim()}`] : []
}
