import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import { pause } from '../../lib/time.ts'

/** A node that has found nobody for so long may be the first one. */
const JOINS_WITHIN_MS = 3_000
const OTHERS_JOIN_MS = 500

type Known = {
  snapshot(): Pick<CatalogSnapshot, 'counts'>
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

/**
 * Resolves when others hear what this node raises: some time after it has joined, or when it is probably
 * alone, or when the signal aborts.
 */
export const untilJoined = async (catalog: Known, signal: AbortSignal): Promise<void> => {
  const ended = new AbortController()
  const either = AbortSignal.any([signal, ended.signal])
  const others = async (): Promise<void> => {
    // Before the first look: a change between the two would be missed.
    const changes = catalog.changes(either)
    if (catalog.snapshot().counts.alive > 1) return
    for await (const _ of changes) if (catalog.snapshot().counts.alive > 1) return
  }
  await Promise.race([others(), pause(JOINS_WITHIN_MS, either)])
  ended.abort()
  // The others may be new too, and a node that is just joining ignores events as older than its join.
  await pause(OTHERS_JOIN_MS, signal)
}
