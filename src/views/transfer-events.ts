// What the records say has happened to volumes: the steps of moves, promotions, imports and
// conversions, and their refusals. The node's log and the timeline each show a new event once. Pure.

import type { Advice } from '../lib/steps.ts'
import { findStandbyPolicy } from '../scheduler/custody/data-unit.ts'
import { isDoneOn, isVoid } from '../scheduler/custody/handovers.ts'
import {
  type DataVolume,
  findError,
  findPublishedObstacle,
  type Handover,
  volumeNames,
} from '../scheduler/custody/records.ts'
import { listCurrentSeries } from '../scheduler/custody/standby-series.ts'
import { isDown } from '../scheduler/liveness.ts'
import { type ClusterState, hostName } from '../scheduler/state.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { folderName } from '../spec/service/folder-conversion.ts'
import { listVolumes } from './diagnosis/custody-notes.ts'

/** `from` and `to` are the ids of hosts. */
type Transfer = { id: string; from: string; to: string; volumes: readonly DataVolume[] }

/** `key` tells the event from the others of its transfer, and stays the same if its text changes. */
type Milestone = Advice & { key: string; level: 'busy' | 'ok' | 'off' | 'warn' }

export type TransferEvent = Milestone & { transfer: Transfer }

/** By a key that is unique in the cluster. Of two records that tell the same step, the first counts. */
export const listTransferEvents = (view: ClusterView): Map<string, TransferEvent> => {
  const events = new Map<string, TransferEvent>()
  for (const [transfer, milestones] of SOURCES.flatMap((list) => list(view)))
    for (const step of milestones) {
      const key = step && `transfer/${transfer.id} ${step.key}`
      if (key && !events.has(key)) events.set(key, { ...step, transfer })
    }
  return events
}

type Source = (view: ClusterView) => [Transfer, (Milestone | false | undefined)[]][]

const begun = (text: string): Milestone => ({ key: 'begun', level: 'busy', text })

const finished = (name: string): Milestone => ({
  key: 'done',
  level: 'ok',
  text: `the ${name} is done`,
})

const trouble = (name: string, state: string, reason: Advice | undefined): Milestone | undefined =>
  reason && {
    ...reason,
    key: `${state} ${reason.text}`,
    level: 'warn',
    text: `the ${name} is ${state}: ${reason.text}`,
  }

type Progress = { phase: string; error?: string | undefined; steps?: Advice['steps'] }

const failure = (name: string, { phase, error: text, steps }: Progress) =>
  text ? trouble(name, phase === 'failed' ? 'given up' : 'delayed', { text, steps }) : undefined

const nameTransfer = (state: ClusterState, kind: string, { volumes, from, to }: Transfer): string =>
  `${kind} of ${listVolumes({ volumes: volumeNames(volumes) })} ${from === to ? 'on' : `from ${hostName(state, from)} to`} ${hostName(state, to)}`

const moves: Source = ({ state }) =>
  [...state.custody.hosts].flatMap(([from, custody]) =>
    custody.moves.map((move) => {
      const name = nameTransfer(state, 'move', { ...move, from })
      return [{ ...move, from }, [begun(`a user has begun the ${name}`), failure(name, move)]]
    }),
  )

const conversions: Source = ({ state }) =>
  [...state.custody.conversions.values()].map((conversion) => {
    const { id, host, volume, phase } = conversion
    const name = `conversion of ${folderName(conversion)} on ${hostName(state, host)} to the volume ${volume}`
    const isDone = phase === 'done' && state.custody.done.has(`${id}/${host}`)
    return [
      { id, from: host, to: host, volumes: [{ name: volume }] },
      [begun(`a user has begun the ${name}`), isDone && finished(name), failure(name, conversion)],
    ]
  })

/** A promotion by a host that does not record its cause has no subject. */
const describeStart = (name: string, { via, copy, isFailover }: Handover): string => {
  const age = copy?.takenAt ? `, with the data of ${new Date(copy.takenAt).toISOString()}` : ''
  if (via === 'promotion' && isFailover === undefined) return `the ${name} has begun${age}`
  return `${isFailover ? 'automatic failover' : 'a user'} has begun the ${name}${age}`
}

const handovers: Source = ({ state }) => {
  const { hosts, handovers: committed } = state.custody
  const decided = [...hosts.values()].flatMap(({ promotions = [] }) => promotions)
  return [...committed, ...decided].map((handover) => {
    const { id, from, to, via } = handover
    const name = nameTransfer(state, via, handover)
    const text = `${hostName(state, from)} has set its data aside after the ${name}`
    const milestones: ReturnType<Source>[number][1] = [
      begun(describeStart(name, handover)),
      trouble(name, 'delayed', findError(hosts.get(to), id) ?? findError(hosts.get(from), id)),
      isVoid(state, handover) && trouble(name, 'given up', { text: 'the new host was removed' }),
      isDoneOn(state, handover, to) && finished(name),
      from !== to && isDoneOn(state, handover, from) && { key: 'aside', level: 'off', text },
    ]
    return [handover, milestones]
  })
}

const waitingImports: Source = ({ state }) =>
  [...state.custody.hosts].flatMap(([to, { imports = [] }]) =>
    imports.map(({ id, name }) => {
      const transfer = { id, from: to, to, volumes: [{ name }] }
      const text = `a user's ${nameTransfer(state, 'import', transfer)} waits for the other volumes of its services`
      return [transfer, [{ key: `waits ${name}`, level: 'busy', text }]]
    }),
  )

/** The copy's host publishes its obstacle while nothing is lost too, and then it is no refusal. */
const refusedFailovers: Source = ({ state, liveness }) =>
  listCurrentSeries(state).flatMap(({ id, from, to = '', volumes }) => {
    if (!isDown(liveness.get(from)) || liveness.get(to) !== 'up') return []
    if (!findStandbyPolicy(state, volumes)?.failover) return []
    const custody = state.custody.hosts.get(to)
    const reason = findPublishedObstacle(custody, id) ?? findError(custody, id)
    const transfer = { id, from, to, volumes }
    const name = nameTransfer(state, 'automatic failover', transfer)
    return [[transfer, [trouble(name, 'refused', reason)]]]
  })

const refusedRequests: Source = ({ state }) =>
  [...state.custody.hosts].flatMap(([to, { refusals = [] }]) =>
    refusals.map(({ id, request, reason, steps }) => {
      const text = `${hostName(state, to)} has refused a user's request to ${request}: ${reason}`
      return [{ id, from: to, to, volumes: [] }, [{ key: 'refused', level: 'warn', text, steps }]]
    }),
  )

/** A conversion ends in the handover of an import, so it comes before the handovers. */
const SOURCES = [moves, conversions, waitingImports, handovers, refusedFailovers, refusedRequests]
