import { setMaxListeners } from 'node:events'
import type * as v from 'valibot'
import type { Member } from '../../api/client/api-types.ts'
import type { NodeLink } from '../../connect/api/node-link.ts'
import { pause } from '../../lib/time.ts'
import type { ClusterData } from '../cluster-data.ts'
import { DashboardError, fetchJson } from '../link.ts'

/** Shared by everything that fills `data` over one link. */
export type CollectContext = {
  link: NodeLink
  data: ClusterData
  onChange(): void
  signal: AbortSignal
}

const WAIT_S = 20
const TIMEOUT_MS = (WAIT_S + 10) * 1000
/** A node that changes constantly is not queried more often than this. */
const MIN_INTERVAL_MS = 200
const RETRY_MS = 1_000
const UNSUPPORTED_RETRY_MS = 60_000

type WatchHandlers<T> = {
  target?: Member
  /** An older node refuses the path. */
  isOptional?: boolean
  onValue(value: T): void
  onError?(error: unknown): void
}

/** Long-polls `path`, and passes on each new response until the signal aborts. */
export const watch = async <T>(
  { link, onChange, signal }: CollectContext,
  path: string,
  schema: v.GenericSchema,
  { target, isOptional, onValue, onError }: WatchHandlers<T>,
): Promise<void> => {
  for (let index = ''; !signal.aborted; await pause(index ? MIN_INTERVAL_MS : RETRY_MS, signal)) {
    try {
      const query = index && `?watch=${index}&wait=${WAIT_S}s`
      const value = await fetchJson<T & { index: string }>(link, path + query, schema, {
        target,
        signal,
        timeoutMs: TIMEOUT_MS,
      })
      if (value.index === index) continue
      index = value.index
      onValue(value)
    } catch (error) {
      if (signal.aborted) return
      index = ''
      onError?.(error)
      if (isOptional && error instanceof DashboardError && error.code === 'refused')
        await pause(UNSUPPORTED_RETRY_MS, signal)
      if (signal.aborted) return
    }
    onChange()
  }
}

/** A controller that also aborts when `signal` does. */
export const childController = (signal: AbortSignal): AbortController => {
  const child = new AbortController()
  setMaxListeners(0, child.signal)
  const abort = (): void => child.abort()
  if (signal.aborted) abort()
  else signal.addEventListener('abort', abort)
  // Not through the listener option `signal`, which Node 20 loses in a garbage collection.
  child.signal.addEventListener('abort', () => signal.removeEventListener('abort', abort))
  return child
}

/** Returns a function that keeps one `run` going for each member of the list last passed to it. */
export const forEachMember = (
  context: CollectContext,
  run: (member: Member, context: CollectContext) => Promise<unknown>,
) => {
  const running = new Map<string, AbortController>()
  return (members: readonly Member[]): void => {
    for (const [id, controller] of running) {
      if (members.some((member) => member.id === id)) continue
      controller.abort()
      running.delete(id)
    }
    for (const member of members.filter(({ id }) => !running.has(id))) {
      const controller = childController(context.signal)
      running.set(member.id, controller)
      void run(member, { ...context, signal: controller.signal })
    }
  }
}
