// `compose run` fetches an image that no record names, and only then creates the container that
// holds it. So such an image is not removed at once.
import { fetchedTag } from './fetched-tag.ts'
import type { RetainedImages } from './remove-fetched.ts'

const GRACE_MS = 10 * 60_000

/** Returns a function that takes the fetched tags on the engine, and returns those to spare for now. */
export const createRemovalGrace = (now: () => number) => {
  let sparedUntil = new Map<string, number>()
  return (tags: readonly string[], { everywhere, somewhere }: RetainedImages): string[] => {
    sparedUntil = new Map([
      ...tags.map((tag) => [tag, sparedUntil.get(tag) ?? now() + GRACE_MS] as const),
      ...[...everywhere, ...somewhere].map((identity) => [fetchedTag(identity), 0] as const),
    ])
    return tags.filter((tag) => now() < (sparedUntil.get(tag) ?? 0))
  }
}
