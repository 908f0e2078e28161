import { isDeepStrictEqual } from 'node:util'
import type { Table } from '../cluster/store/table.ts'
import { placeReplicas } from './choose-host.ts'
import {
  advanceClaims,
  type Claims,
  type LocalReplicas,
  suspendAfterRestart,
  syncWithContainers,
} from './claims.ts'
import { createStateDecoder } from './codec.ts'
import { recordDataUse } from './data-locality.ts'
import { findLostEdits } from './desired-state.ts'
import { createLivenessTracker, type ObservedMember } from './liveness.ts'
import { advanceRollouts } from './rollout.ts'
import type { ClusterState, HostFacts } from './state.ts'
import type { ClusterView } from './view.ts'

/** Long enough for a claim to reach all hosts. */
const SETTLE_MS = 600
/** A claim is made, and held; its service is settled. */
const MOST_ROUNDS = 5

export type SchedulerInput = {
  facts: HostFacts
  local: LocalReplicas
  members: readonly ObservedMember[]
  /** Ms of a clock that nobody sets. */
  now: number
  /** Unix ms. */
  clock: number
}

/**
 * All that the host `self` decides, for one life of its agent. It reads and writes the table and touches nothing
 * else. The result is to be called after every change, and at `wakeAt`.
 */
export const createScheduler = ({
  self,
  table,
  hasPeer,
}: {
  self: string
  table: Table
  hasPeer: boolean
}) => {
  const readWork = createStateDecoder()
  const findPresence = createLivenessTracker(self, hasPeer, table.hasHeard)
  const newSince = new Map<string, number>()
  let known: ClusterState = readWork(table.all())
  const kept = known.hosts.get(self)?.claims ?? {}
  let used = known.hosts.get(self)?.used ?? {}
  let claims: Claims | undefined

  const round = ({ facts, local, members, now, clock }: SchedulerInput) => {
    const notice = (key: string, text: string) => table.put(`notice/${key}`, { text, at: clock })
    const read = readWork(table.all())
    for (const { name, text } of findLostEdits(known, read)) notice(`overruled/${name}`, text)
    known = read
    const seen = syncWithContainers(claims ?? suspendAfterRestart(kept, local), local, read)
    const own = { ...facts, isWaking: true, used, claims: seen }
    const work = { ...read, hosts: new Map(read.hosts).set(self, own) }
    const { presence, isWaking, wakeAt } = findPresence(work, members, now)
    own.isWaking = isWaking
    const view: ClusterView = { self, work, presence, slots: placeReplicas(work, presence) }

    for (const key of newSince.keys()) if (seen[key]?.phase !== 'new') newSince.delete(key)
    claims = advanceClaims(view, {
      clock,
      hasWaited: (key) => {
        const since = newSince.get(key) ?? now
        newSince.set(key, since)
        return now >= since + SETTLE_MS
      },
      onTwice: ({ name }, other) =>
        notice(
          `twice/${name}`,
          `a replica of ${name} ran twice, on ${other} and ${facts.name}, while they were cut off from each other`,
        ),
    })
    const begun = view.slots.filter(
      ({ key }) => seen[key]?.phase === 'new' && claims?.[key]?.phase === 'held',
    )
    used = recordDataUse(used, begun, work, clock)
    const amendments = isWaking ? [] : advanceRollouts(view)
    for (const { name, value, weight } of amendments) table.amend(`service/${name}`, value, weight)
    const ends = [...newSince.values()].map((since) => since + SETTLE_MS).filter((at) => at > now)
    const isOver = amendments.length === 0 && isDeepStrictEqual(claims, seen)
    return { view, own, isOver, wakeAt: isOver ? Math.min(wakeAt, ...ends) : now }
  }

  return (look: SchedulerInput): { view: ClusterView; wakeAt: number } => {
    let found = round(look)
    for (let rounds = 1; !found.isOver && rounds < MOST_ROUNDS; rounds++) found = round(look)
    const key = `host/${self}`
    if (!isDeepStrictEqual(table.get(key)?.value, found.own)) table.put(key, found.own)
    return found
  }
}
