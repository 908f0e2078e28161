import type { ClusterState, HostRecord } from './state.ts'

/**
 * `here`: alive, and its record is of this life. `unsure`: it keeps what it has, and gets nothing new. `gone`: others
 * take over. `fenced`: gone for so long that it has stopped what must not run twice, should it be cut off.
 */
export type HostLiveness = 'here' | 'unsure' | 'gone' | 'fenced'

export type LivenessMap = ReadonlyMap<string, HostLiveness>

/** A member of the cluster; `host`: the id in its tags, if it takes replicas. */
export type ObservedMember = { id: string; status: string; host?: string | undefined }

const FAILED_MS = 2_000
/** A node that leaves may only be restarted, while its replicas go on. */
const LEFT_MS = 10_000
/** After a power cut, hosts do not start at the same moment. */
const START_MS = 20_000
const FENCE_MS = 30_000
/** The record of a host that is back may be outdated; a newer one comes within this time. */
const NEWS_MS = 1_500

export const isDown = (state: HostLiveness | undefined): boolean =>
  state === 'gone' || state === 'fenced'

/** Above 0 where more than half of all hosts are on this side, below 0 where fewer are. */
export const quorumMargin = (presence: LivenessMap): number =>
  2 * [...presence.values()].filter((state) => !isDown(state)).length - presence.size

/** Finds which hosts are there, as the host `self` sees it. Times are ms of a clock that nobody sets. */
export const createLivenessTracker = (self: string, hasPeer: boolean, hasHeard: () => boolean) => {
  const away = new Map<string, { since: number; record: HostRecord; backAt?: number }>()
  const met = new Set<string>()
  let startedAt: number | undefined
  let isWaking = true

  return (
    { hosts }: Pick<ClusterState, 'hosts'>,
    members: readonly ObservedMember[],
    now: number,
  ) => {
    startedAt ??= now
    const statuses = new Map(members.map(({ id, status }) => [id, status]))
    const alive = members.filter(({ status }) => status === 'alive')
    const tagged = new Set(alive.flatMap(({ host }) => host ?? []))
    const times = [startedAt + START_MS]

    const stateOf = (id: string, record: HostRecord): HostLiveness => {
      if (id === self) return 'here'
      const status = statuses.get(record.member)
      const before = away.get(id)
      if (status === 'alive' || tagged.has(id)) {
        if (before?.record === record && met.has(id)) {
          before.backAt ??= now
          times.push(before.backAt + NEWS_MS)
          if (now < before.backAt + NEWS_MS) return 'unsure'
        }
        away.delete(id)
        met.add(id)
        return status === 'alive' ? 'here' : 'unsure'
      }
      const since = before && before.backAt === undefined ? before.since : now
      away.set(id, { since, record: before?.record ?? record })
      const goneAt = since + (!met.has(id) ? START_MS : status === 'failed' ? FAILED_MS : LEFT_MS)
      times.push(goneAt, since + FENCE_MS)
      return now >= since + FENCE_MS ? 'fenced' : now >= goneAt ? 'gone' : 'unsure'
    }
    const presence: LivenessMap = new Map(
      [...hosts].map(([id, record]) => [id, stateOf(id, record)]),
    )
    const knowsAll =
      [...presence.keys(), ...tagged].every((id) => presence.get(id) === 'here') &&
      (presence.size === 1 || hasHeard()) &&
      (!hasPeer || alive.length > 1)
    isWaking &&= !knowsAll && now < startedAt + START_MS
    return { presence, isWaking, wakeAt: Math.min(...times.filter((at) => at > now)) }
  }
}
