import { replicaService } from '../lib/replica-key.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import type { TaskStatus } from '../spec/task/status.ts'
import { isDegraded } from './health/host-health.ts'
import type { LivenessMap } from './liveness.ts'
import type { Slot } from './slots.ts'
import type { ClaimPhase, ClusterState } from './state.ts'

/** The cluster as the host `self` sees it after one pass of the scheduler. */
export type ClusterView = {
  self: string
  state: ClusterState
  liveness: LivenessMap
  slots: readonly Slot[]
  /** The projects that have replicas on this host, but no record. Those are left alone. */
  unknownProjects?: readonly string[]
}

/** Whether this host has just started and still waits for its peers' records. */
export const isSyncing = ({ self, state }: ClusterView): boolean =>
  state.hosts.get(self)?.isSyncing === true

/** The host is up and its engine answers, so it will act on a change. */
export const isWorking = (
  { state, liveness }: Pick<ClusterView, 'state' | 'liveness'>,
  hostId: string | undefined,
): boolean => hostId !== undefined && liveness.get(hostId) === 'up' && !isDegraded(state, hostId)

/** The status of each replica on this host, except those that it is giving up. */
export const localTaskStatuses = ({ self, state }: ClusterView): TaskStatus[] =>
  Object.values(state.hosts.get(self)?.claims ?? {}).flatMap(({ phase, report }) =>
    phase !== 'releasing' && report ? containerStatus(report) : [],
  )

/** A new version that waits has no container, so the one that serves describes the replica. */
const containerStatus = ({ status, predecessor }: ReplicaReport): TaskStatus => {
  if (!predecessor || status.state !== 'waiting') return status
  const warning = `its update waits for ${status.waiting_for?.join(', ')}`
  return { ...predecessor.status, warnings: [...predecessor.status.warnings, warning] }
}

/** The keys of the services on which a working host has a claim, optionally in one phase only. */
export const servicesWithClaims = (view: ClusterView, phase?: ClaimPhase): Set<string> => {
  const serviceKeys = new Set<string>()
  for (const [id, { claims }] of view.state.hosts) {
    if (!isWorking(view, id)) continue
    for (const [key, claim] of Object.entries(claims)) {
      if (phase === undefined || claim.phase === phase) serviceKeys.add(replicaService(key))
    }
  }
  return serviceKeys
}

/** Whether this host has no record of any service, though services may be running. */
export const lacksRecords = (view: ClusterView): boolean =>
  view.state.projects.size === 0 && (isSyncing(view) || Boolean(view.unknownProjects?.length))
