import { isDeepStrictEqual } from 'node:util'
import type { Member, NodeStatus } from '../../api/client/api-types.ts'
import { isRefusal } from '../../connect/api/node-error.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { isAlive, startTimeMs } from '../cluster-data.ts'
import { connectMember } from '../link.ts'
import { type CollectContext, forEachMember, watch } from './watch.ts'

/** An agent relays 64 requests at a time, and there may be several viewers. */
const MAX_WATCHED = 12
const POLL_CONCURRENCY = 4
const POLL_TIMEOUT_MS = 3_000
const POLL_PAUSE_MS = 100
const POLL_INTERVAL_MS = 5_000

/** Keeps each node's status current. The first nodes are watched; the rest are polled, changed ones first. */
export const collectNodeStatuses = (context: CollectContext) => {
  const { link, data, onChange, signal } = context
  let polled = new Map<string, { member: Member; polledAt: number }>()

  const statusHandlers = ({ id }: Member) => ({
    onValue: (status: NodeStatus) => void data.nodes.set(id, { status }),
    onError: (error: unknown): void => {
      // A node whose API is turned off has no problem.
      data.nodes.set(
        id,
        isRefusal(error) ? {} : { ...data.nodes.get(id), problem: describeError(error) },
      )
    },
  })
  const watchAll = forEachMember(context, (target, memberContext) =>
    watch(memberContext, '/v1/node', { target, ...statusHandlers(target) }),
  )

  const pollLoop = async (): Promise<void> => {
    for (; !signal.aborted; await pause(POLL_PAUSE_MS, signal)) {
      const [next] = [...polled.values()].sort((a, b) => a.polledAt - b.polledAt)
      if (!next || next.polledAt > performance.now() - POLL_INTERVAL_MS) continue
      next.polledAt = performance.now()
      const { member: target } = next
      const { onValue, onError } = statusHandlers(target)
      const before = JSON.stringify(data.nodes.get(target.id))
      await connectMember(link, { target, signal, timeoutMs: POLL_TIMEOUT_MS })
        .get('/v1/node')
        .then(onValue, (error) => signal.aborted || onError(error))
      if (JSON.stringify(data.nodes.get(target.id)) !== before) onChange()
    }
  }
  const pollSoon = (id: string): void => {
    const entry = polled.get(id)
    if (entry) entry.polledAt = -2 * POLL_INTERVAL_MS
  }

  return {
    pollSoon,
    onMembers: (): void => {
      const ids = new Set(data.members.map(({ id }) => id))
      for (const id of data.nodes.keys()) if (!ids.has(id)) data.nodes.delete(id)
      // A plain Serf agent has no start time and no API.
      const members = data.members
        .filter(
          (member) =>
            member.id === data.self ||
            (isAlive(member) && startTimeMs(member) > 0 && !member.refused),
        )
        .sort((a, b) => Number(b.id === data.self) - Number(a.id === data.self))
      watchAll(members.slice(0, MAX_WATCHED))
      const before = polled
      polled = new Map()
      for (const member of members.slice(MAX_WATCHED)) {
        const previous = before.get(member.id)
        polled.set(member.id, { member, polledAt: previous?.polledAt ?? -POLL_INTERVAL_MS })
        if (previous && !isDeepStrictEqual(previous.member, member)) pollSoon(member.id)
      }
    },
    run: () => Promise.all(Array.from({ length: POLL_CONCURRENCY }, pollLoop)),
  }
}
