import { describeError } from '../../lib/errors.ts'
import { isMap } from '../../lib/is.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { isTableEntry } from './entry.ts'
import type { Table } from './table.ts'

const NEIGHBOURS = 6
const RETRY = { firstMs: 100, maxMs: 2_000 }
/** Serf finds a dead member sooner, and that is another problem. */
const SILENT_MS = 30_000

/**
 * The peers that `self` reads from. Of a handful these are all; of many, the next ones in a ring and some at
 * doubling distances, so that a change reaches all in a few steps.
 */
export const peersToFollow = (self: string, others: readonly string[]): string[] => {
  const sorted = others.toSorted()
  const ring = [...sorted.filter((id) => id > self), ...sorted.filter((id) => id < self)]
  return ring.filter((_, at) => at < NEIGHBOURS || Number.isInteger(Math.log2(at + 1)))
}

export type ReplicationOptions = {
  table: Pick<Table, 'merge'>
  /** Resolves with the peer's answer when it has news after `index`, or after a while. */
  ask(peer: string, index: string | undefined, signal: AbortSignal): Promise<unknown>
  /** Why nothing comes from a peer; undefined: it does again, or is no longer asked. */
  onProblem(peer: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Keeps a table up to date with those of peers. The result is called with the peers whenever they change. */
export const followPeers = ({ table, ask, onProblem, signal }: ReplicationOptions) => {
  const following = new Map<string, AbortController>()

  const follow = async (peer: string, until: AbortSignal): Promise<void> => {
    let index: string | undefined
    let failedAt = 0
    for (let failures = 0; !until.aborted; ) {
      try {
        const news = await ask(peer, index, until)
        if (!isMap(news) || !Array.isArray(news['records'])) throw new Error('it sends no records')
        table.merge(news['records'].filter(isTableEntry))
        index = String(news['index'])
        if (failures > 0) onProblem(peer, undefined)
        failures = 0
      } catch (error) {
        if (failures === 0) failedAt = performance.now()
        if (performance.now() - failedAt > SILENT_MS) onProblem(peer, describeError(error))
        await pause(backoffMs(failures++, RETRY), until)
      }
    }
    onProblem(peer, undefined)
  }

  return (peers: readonly string[]): void => {
    for (const [peer, end] of following) {
      if (peers.includes(peer)) continue
      end.abort()
      following.delete(peer)
    }
    for (const peer of peers.filter((one) => !following.has(one))) {
      const end = new AbortController()
      following.set(peer, end)
      void follow(peer, AbortSignal.any([signal, end.signal]))
    }
  }
}
