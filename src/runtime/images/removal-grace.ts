// `compose run` fetches an image that no record names, and only then creates the container that
// holds it. So such an image is not removed at once.
import { fetchedTag } from './fetched-tag.ts'
import type { RetainedImages } from './remove-fetched.ts'

const GRACE_MS = 10 * 60_000

/** Returns a function that takes the names on the engine and those in records, and returns those to spare for now. */
export const createGrace = (now: () => number) => {
  let sparedUntil = new Map<string, number>()
  return (names: readonly string[], retained: readonly string[]): string[] => {
    sparedUntil = new Map([
      ...names.map((name) => [name, sparedUntil.get(name) ?? now() + GRACE_MS] as const),
      ...retained.map((name) => [name, 0] as const),
    ])
    return names.filter((name) => now() < (sparedUntil.get(name) ?? 0))
  }
}

/** `createGrace` for the tags of fetched images. */
export const createRemovalGrace = (now: () => number) => {
  const spare = createGrace(now)
  return (tags: readonly string[], { everywhere, somewhere }: RetainedImages): string[] =>
    spare(tags, [...everywhere, ...somewhere].map(fetchedTag))
}
