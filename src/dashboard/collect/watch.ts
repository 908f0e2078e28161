import { setMaxListeners } from 'node:events'
import type { Member } from '../../api/client/api-types.ts'
import type { GetRoutes, WatchRoutes } from '../../connect/api/routes.ts'
import { pause } from '../../lib/time.ts'
import type { ClusterData } from '../cluster-data.ts'
import { type ClusterLink, connectMember } from '../link.ts'

/** Shared by everything that fills `data` over one link. */
export type CollectContext = {
  link: ClusterLink
  data: ClusterData
  onChange(): void
  signal: AbortSignal
}

/** A node that changes constantly is not queried more often than this. */
const MIN_INTERVAL_MS = 200
const RETRY_MS = 1_000

type WatchHandlers<T> = {
  target?: Member
  onValue(value: T): void
  onError?(error: unknown): void
}

/** Long-polls `path`, and passes on each new response until the signal aborts. */
export const watch = async <Path extends keyof WatchRoutes>(
  { link, onChange, signal }: CollectContext,
  path: Path,
  { target, onValue, onError }: WatchHandlers<GetRoutes[Path]>,
): Promise<void> => {
  const client = connectMember(link, { target, signal })
  for (; !signal.aborted; await pause(RETRY_MS, signal)) {
    try {
      let index = ''
      for await (const value of client.watch(path)) {
        if (value.index !== index) {
          onValue(value)
          onChange()
        }
        index = value.index
        await pause(MIN_INTERVAL_MS, signal)
      }
    } catch (error) {
      if (signal.aborted) return
      onError?.(error)
      if (!signal.aborted) onChange()
    }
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
