// Replicates a table by pulling: each node long-polls a few peers for the changes after its last index.
import * as v from 'valibot'
import { describeError } from '../../lib/errors.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { isTableEntry, type TableEntry } from './entry.ts'
import type { Table } from './table.ts'

const RING_NEIGHBORS = 6
const RETRY = { firstMs: 100, maxMs: 2_000 }
/** Longer than Serf needs to detect a dead member, which is a different problem. */
const REPORT_AFTER_MS = 30_000

const ChangesSchema = v.object({ index: v.optional(v.unknown()), records: v.array(v.unknown()) })

/** Leaves out invalid entries. Throws if the response is none of a table. */
export const parseChanges = (response: unknown): { index: string; records: TableEntry[] } => {
  if (!v.is(ChangesSchema, response)) throw new Error('its response has no records')
  return { index: String(response.index), records: response.records.filter(isTableEntry) }
}

/**
 * The peers that `self` pulls from: all of them in a small cluster, otherwise its next neighbors in a
 * ring and some at doubling distances, so that a change reaches every node in a few hops.
 */
export const peersToFollow = (self: string, others: readonly string[]): string[] => {
  const sorted = others.toSorted()
  const ring = [...sorted.filter((id) => id > self), ...sorted.filter((id) => id < self)]
  return ring.filter(
    (_, position) => position < RING_NEIGHBORS || Number.isInteger(Math.log2(position + 1)),
  )
}

type ReplicationOptions = {
  table: Pick<Table, 'merge'>
  /** Resolves with the peer's response once it has changes after `index`, or after a timeout. */
  poll(peer: string, index: string | undefined, signal: AbortSignal): Promise<unknown>
  /** The next step for a peer that has sent nothing for long. */
  advise?(peer: string): Promise<string | undefined>
  /** Reports why a peer sends nothing, and undefined once it recovers or is no longer followed. */
  onProblem(peer: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Keeps a table in sync with those of peers. Call the result whenever the list of peers changes. */
export const followPeers = ({ table, poll, advise, onProblem, signal }: ReplicationOptions) => {
  const following = new Map<string, AbortController>()

  const follow = async (peer: string, peerSignal: AbortSignal): Promise<void> => {
    let index: string | undefined
    let firstFailureAt = 0
    for (let failures = 0; !peerSignal.aborted; ) {
      try {
        const changes = parseChanges(await poll(peer, index, peerSignal))
        table.merge(changes.records)
        index = changes.index
        if (failures > 0) onProblem(peer, undefined)
        failures = 0
      } catch (error) {
        if (failures === 0) firstFailureAt = performance.now()
        if (performance.now() - firstFailureAt > REPORT_AFTER_MS && !peerSignal.aborted)
          onProblem(peer, [describeError(error), await advise?.(peer)].filter(Boolean).join('; '))
        await pause(backoffMs(failures++, RETRY), peerSignal)
      }
    }
    onProblem(peer, undefined)
  }

  return (peers: readonly string[]): void => {
    for (const [peer, controller] of following) {
      if (peers.includes(peer)) continue
      controller.abort()
      following.delete(peer)
    }
    for (const peer of peers.filter((id) => !following.has(id))) {
      const controller = new AbortController()
      following.set(peer, controller)
      void follow(peer, AbortSignal.any([signal, controller.signal]))
    }
  }
}
