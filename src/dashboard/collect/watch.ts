import { setMaxListeners } from 'node:events'
import type { Member } from '../../api/client/api-types.ts'
import type { Is } from '../../lib/is.ts'
import { pause } from '../../lib/time.ts'
import type { ClusterData } from '../cluster-data.ts'
import { fetchJson, type NodeLink } from '../link.ts'

/** What all who fill `known` over one link share. */
export type CollectContext = {
  link: NodeLink
  known: ClusterData
  onChange(): void
  signal: AbortSignal
}

const WAIT_S = 20
const ANSWER_MS = (WAIT_S + 10) * 1000
/** A node that changes all the time is not asked more often. */
const REST_MS = 200
const AGAIN_MS = 1_000

export type WatchHandlers<T> = { of?: Member; take(value: T): void; onError?(error: unknown): void }

/** Hands on each new answer to `path` until the signal aborts. */
export const watch = async <T>(
  { link, onChange, signal }: CollectContext,
  path: string,
  is: Is,
  { of, take, onError }: WatchHandlers<T>,
): Promise<void> => {
  for (let index = ''; !signal.aborted; await pause(index ? REST_MS : AGAIN_MS, signal)) {
    try {
      const query = index && `?watch=${index}&wait=${WAIT_S}s`
      const value = await fetchJson<T & { index: string }>(link, path + query, is, {
        of,
        signal,
        ms: ANSWER_MS,
      })
      if (value.index === index) continue
      index = value.index
      take(value)
    } catch (error) {
      if (signal.aborted) return
      index = ''
      onError?.(error)
    }
    onChange()
  }
}

/** A controller that aborts with `signal`, too. */
export const childController = (signal: AbortSignal): AbortController => {
  const own = new AbortController()
  setMaxListeners(0, own.signal)
  const end = (): void => own.abort()
  if (signal.aborted) end()
  else signal.addEventListener('abort', end)
  // Not by the option `signal`, which Node 20 forgets at a garbage collection.
  own.signal.addEventListener('abort', () => signal.removeEventListener('abort', end))
  return own
}

/** Keeps `run` going for each member of the last list that it was given. */
export const forEachMember = (
  gathering: CollectContext,
  run: (member: Member, gathering: CollectContext) => Promise<unknown>,
) => {
  const running = new Map<string, AbortController>()
  return (members: readonly Member[]): void => {
    for (const [id, end] of running) {
      if (members.some((one) => one.id === id)) continue
      end.abort()
      running.delete(id)
    }
    for (const member of members.filter(({ id }) => !running.has(id))) {
      const end = childController(gathering.signal)
      running.set(member.id, end)
      void run(member, { ...gathering, signal: end.signal })
    }
  }
}
