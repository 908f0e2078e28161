// What a replica is doing, from the response of `GET /v1/hosts`. `ps`, `explain` and the dashboard
// all show this diagnosis.

import type { TaskStatus } from '../../spec/task/status.ts'
import { taskState, UNKNOWN } from '../../spec/task/task-state.ts'
import type { HostView, ReplicaView } from '../placement-view.ts'

export type ReplicaDiagnosis = {
  /** A word of `taskState`. */
  state: string
  /** Where its container is, or is going to be. */
  host?: HostView | undefined
  /** The container that `state` describes. Absent if there is none, or nothing is known of it. */
  status?: TaskStatus | undefined
  successor?: Successor | undefined
}

/** What is to take over from a container. It has no status before its host has begun with it. */
type Successor = {
  host?: HostView | undefined
  status?: TaskStatus | undefined
  waitingFor?: readonly string[] | undefined
}

type HostLookup = (id: string | undefined) => HostView | undefined

/** Undefined if the rule does not apply. */
type DiagnosisRule = (replica: ReplicaView, findHost: HostLookup) => ReplicaDiagnosis | undefined

export const diagnoseReplica = (
  replica: ReplicaView,
  hosts: readonly HostView[],
): ReplicaDiagnosis => {
  const findHost: HostLookup = (id) => hosts.find((host) => host.id === id)
  for (const rule of DIAGNOSIS_RULES) {
    const diagnosis = rule(replica, findHost)
    if (diagnosis) return diagnosis
  }
  const host = findHost(replica.host)
  if (replica.members_needed && host?.state === 'drained') return { state: 'stopped', host }
  return { state: host && replica.stuck === undefined ? 'starting' : 'waiting', host }
}

/** Whether the host's reports about its replicas are current. */
export const isHostReporting = ({ state }: HostView): boolean =>
  state !== 'missing' && state !== 'gone'

const servedByPredecessor: DiagnosisRule = ({ predecessor, host, status }, findHost) =>
  predecessor && {
    state: taskState(predecessor.status),
    host: findHost(predecessor.host),
    status: predecessor.status,
    successor: { host: findHost(host), status, waitingFor: status?.waiting_for },
  }

/** How a replica has ended stays true while its host is away. A user may start a stopped one there. */
const outOfSight: DiagnosisRule = ({ host: id, status, run }, findHost) => {
  const host = findHost(id)
  const hasEnded = ['done', 'failed', ...(host?.left ? ['stopped'] : [])].includes(
    status?.state ?? '',
  )
  const isUnknown = run?.state === UNKNOWN || (host && !isHostReporting(host) && !hasEnded)
  return isUnknown ? { state: UNKNOWN, host } : undefined
}

/** Before an update has begun there is one status, and a wait that it reports is the new version's. */
const awaitingUpdate: DiagnosisRule = ({ host: id, status: shared, pending }, findHost) => {
  if (!pending || shared?.state !== 'running') return undefined
  const { waiting_for: waitingFor = pending.waiting_for, ...status } = shared
  const host = findHost(id)
  return { state: taskState(status), host, status, successor: { host, waitingFor } }
}

/** A job need not listen on any port. */
const reported: DiagnosisRule = ({ host: id, status, ready, run, pending }, findHost) => {
  if (!status) return undefined
  const state = taskState(status)
  const isStarting = state === 'running' && !ready && !run
  const host = findHost(id)
  const successor = pending && { host, waitingFor: pending.waiting_for }
  return { state: isStarting ? 'starting' : state, host, status, successor }
}

/** The first rule that applies decides. If none does, the replica has no container yet. */
const DIAGNOSIS_RULES: readonly DiagnosisRule[] = [
  servedByPredecessor,
  outOfSight,
  awaitingUpdate,
  reported,
]
