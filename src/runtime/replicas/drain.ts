// The steps between a container's last new connection and its stop signal: the routers confirm that
// they have dropped it, the drain time passes, and its connections close. Pure.
import type { ObservedContainer } from '../observed-container.ts'

/** Times are in ms on the agent's clock. */
export type Drain = {
  /** What the routers confirm. A container that drains a second time gets another. */
  id: string
  taskId: string
  since: number
  /** When the wait for the routers ended. */
  droppedAt?: number
  /** The names of the hosts that had not confirmed by the limit. */
  unconfirmedBy?: readonly string[]
  /** The container is being removed, which cannot be taken back. */
  isOver?: boolean
}

export type DrainInput = {
  /** The names of the hosts whose routers may still send it new connections. */
  awaitedRouters(container: ObservedContainer, drainId: string): readonly string[]
  hasConnections(container: ObservedContainer): boolean
  /** By container id, from the previous plan. */
  draining: ReadonlyMap<string, Drain>
  /** How long clients may keep using a container that the routers have dropped. 0: no wait at all. */
  drainMs: number
  now: number
}

type DrainStep = { drain: Drain; wakeAt?: number; isSlow?: boolean }

/** The router of an overloaded host was seen to lag by 20 s. */
export const MAX_ROUTER_WAIT_MS = 30_000
/** Every drain waits a moment for the routers. Users hear only of a longer wait. */
const SLOW_ROUTER_MS = 3_000
/** The longest wait for open connections. Those of a connection pool never close. */
const MAX_CONNECTION_WAIT_MS = 10_000
const CONNECTION_POLL_MS = 500

export const advanceDrain = (container: ObservedContainer, input: DrainInput): DrainStep => {
  const { drainMs, now } = input
  const drain = input.draining.get(container.id) ?? beginDrain(container, now)
  const isOver = drain.isOver || drainMs === 0 || container.isUrgent
  if (isOver || container.status !== 'running') return endDrain(drain)
  if (drain.droppedAt !== undefined)
    return awaitClients({ ...drain, droppedAt: drain.droppedAt }, container, input)
  const awaited = input.awaitedRouters(container, drain.id)
  if (awaited.length > 0 && now < drain.since + MAX_ROUTER_WAIT_MS) return awaitRouters(drain, now)
  const dropped = {
    ...drain,
    droppedAt: now,
    ...(awaited.length > 0 && { unconfirmedBy: awaited }),
  }
  return awaitClients(dropped, container, input)
}

const beginDrain = ({ id, taskId }: ObservedContainer, now: number): Drain => ({
  id: `${id.slice(0, 12)}-${Math.round(now)}`,
  taskId,
  since: now,
})

const endDrain = (drain: Drain): DrainStep => ({ drain: { ...drain, isOver: true } })

const awaitRouters = (drain: Drain, now: number): DrainStep => {
  const isSlow = now >= drain.since + SLOW_ROUTER_MS
  return { drain, isSlow, wakeAt: drain.since + (isSlow ? MAX_ROUTER_WAIT_MS : SLOW_ROUTER_MS) }
}

const awaitClients = (
  drain: Drain & { droppedAt: number },
  container: ObservedContainer,
  { drainMs, now, hasConnections }: DrainInput,
): DrainStep => {
  const elapsedMs = now - drain.droppedAt
  if (elapsedMs < drainMs) return { drain, wakeAt: drain.droppedAt + drainMs }
  return elapsedMs < MAX_CONNECTION_WAIT_MS && hasConnections(container)
    ? { drain, wakeAt: now + CONNECTION_POLL_MS }
    : endDrain(drain)
}

type Drains = Pick<DrainInput, 'draining'>

/** Whether the plan that follows this one, at `now`, depends on `hasConnections`. */
export const dependsOnConnections = (
  { draining }: Drains,
  { drainMs, now }: Pick<DrainInput, 'drainMs' | 'now'>,
): boolean =>
  [...draining.values()].some(
    ({ droppedAt, isOver }) => !isOver && droppedAt !== undefined && now - droppedAt >= drainMs,
  )

/** For the log: the drains that have just reached the limit. */
export const describeUnconfirmedDrains = (before: Drains, after: Drains): string[] =>
  [...after.draining].flatMap(([containerId, { taskId, unconfirmedBy }]) =>
    unconfirmedBy && !before.draining.get(containerId)?.unconfirmedBy
      ? `${unconfirmedBy.join(', ')} did not confirm within ${MAX_ROUTER_WAIT_MS / 1000} s that the router there has dropped ${taskId}; it stops anyway, and requests from there may fail; see: serfnode doctor`
      : [],
  )
