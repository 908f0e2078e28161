import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import { pause } from '../../lib/time.ts'

/** A node that has found no other member after this long may be the first one. */
const JOIN_TIMEOUT_MS = 3_000
const JOIN_GRACE_MS = 500

type MemberCountSource = {
  snapshot(): Pick<CatalogSnapshot, 'counts'>
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

/**
 * Resolves when other members will receive this node's events: shortly after it has joined, when it
 * is probably alone, or when the signal aborts.
 */
export const untilJoined = async (
  catalog: MemberCountSource,
  signal: AbortSignal,
): Promise<void> => {
  const stop = new AbortController()
  const waiting = AbortSignal.any([signal, stop.signal])
  const untilOtherMember = async (): Promise<void> => {
    // Subscribe before the first check, or a change between the two would be missed.
    const changes = catalog.changes(waiting)
    if (catalog.snapshot().counts.alive > 1) return
    for await (const _ of changes) if (catalog.snapshot().counts.alive > 1) return
  }
  await Promise.race([untilOtherMember(), pause(JOIN_TIMEOUT_MS, waiting)])
  stop.abort()
  // The others may be new too, and a joining node ignores events from before its join.
  await pause(JOIN_GRACE_MS, signal)
}
