import { isDeepStrictEqual } from 'node:util'
import type { Member, NodeStatus } from '../../api/client/api-types.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { isAlive, startTimeMs } from '../cluster-data.ts'
import { DashboardError, fetchJson } from '../link.ts'
import { isNodeStatus } from './schemas.ts'
import { type CollectContext, forEachMember, watch } from './watch.ts'

/** An agent hands on 64 requests at a time, and several people may look. */
const WATCHED = 12
const ASKERS = 4
const ANSWER_MS = 3_000
const REST_MS = 100
const DUE_MS = 5_000

/** Keeps the status of each node. The first ones are watched; others are asked in turn, and first if they have changed. */
export const collectNodeStatuses = (gathering: CollectContext) => {
  const { link, known, onChange, signal } = gathering
  let others = new Map<string, { member: Member; askedAt: number }>()

  const noting = ({ id }: Member) => ({
    take: (status: NodeStatus) => void known.nodes.set(id, { status }),
    onError: (error: unknown): void => {
      // One whose API is off is not in trouble for that.
      const isRefusal = error instanceof DashboardError && error.code === 'refused'
      known.nodes.set(
        id,
        isRefusal ? {} : { ...known.nodes.get(id), problem: describeError(error) },
      )
    },
  })
  const watchAll = forEachMember(gathering, (of, own) =>
    watch(own, '/node', isNodeStatus, { of, ...noting(of) }),
  )

  const askInTurn = async (): Promise<void> => {
    for (; !signal.aborted; await pause(REST_MS, signal)) {
      const [next] = [...others.values()].sort((a, b) => a.askedAt - b.askedAt)
      if (!next || next.askedAt > performance.now() - DUE_MS) continue
      next.askedAt = performance.now()
      const { member: of } = next
      const { take, onError } = noting(of)
      const before = JSON.stringify(known.nodes.get(of.id))
      await fetchJson<NodeStatus>(link, '/node', isNodeStatus, { of, signal, ms: ANSWER_MS }).then(
        take,
        (error) => signal.aborted || onError(error),
      )
      if (JSON.stringify(known.nodes.get(of.id)) !== before) onChange()
    }
  }
  const askSoon = (id: string): void => {
    const found = others.get(id)
    if (found) found.askedAt = -2 * DUE_MS
  }

  return {
    askSoon,
    onMembers: (): void => {
      const ids = new Set(known.members.map(({ id }) => id))
      for (const id of known.nodes.keys()) if (!ids.has(id)) known.nodes.delete(id)
      // A plain Serf agent has no start, and no API.
      const all = known.members
        .filter(
          (one) => one.id === known.self || (isAlive(one) && startTimeMs(one) > 0 && !one.refused),
        )
        .sort((a, b) => Number(b.id === known.self) - Number(a.id === known.self))
      watchAll(all.slice(0, WATCHED))
      const before = others
      others = new Map()
      for (const member of all.slice(WATCHED)) {
        const old = before.get(member.id)
        others.set(member.id, { member, askedAt: old?.askedAt ?? -DUE_MS })
        if (old && !isDeepStrictEqual(old.member, member)) askSoon(member.id)
      }
    },
    run: () => Promise.all(Array.from({ length: ASKERS }, askInTurn)),
  }
}
