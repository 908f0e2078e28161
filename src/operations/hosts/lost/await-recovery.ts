// The waits of `host rm`. Each ends by itself, and says what is still missing then.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { isInProject } from '../../../lib/replica-key.ts'
import { type Advice, formatAdvice } from '../../../lib/steps.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { listVolumes, nameOfHost } from '../../../views/diagnosis/custody-notes.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import { replicaName, replicaReason } from '../../../views/text/replica-labels.ts'
import type { OperationContext } from '../../context.ts'
import { serviceOf } from '../bound-to-host.ts'
import type { RemovalPlan } from './check-removal.ts'

/** `patienceMs`: for how long it is worth waiting while nothing else comes about. */
export type PendingStep = {
  subject: string
  reason: string
  steps?: Advice['steps']
  patienceMs: number
}

const WORK_MS = 600_000
/** A service that has crashed for lack of its database is restarted within this time. */
const RETRY_MS = 60_000
/** An obstacle may be from records that are about to be replaced. */
const SYNC_MS = 5_000

/** Resolves to the last view, and to what it still lacks. */
export const awaitRecovery = async (
  local: HostClient,
  list: (view: PlacementView) => PendingStep[],
  { err }: OperationContext,
): Promise<{ view: PlacementView; missing: PendingStep[] }> => {
  const progress = createProgress(err)
  let [fewest, since] = [Number.POSITIVE_INFINITY, 0]
  try {
    for (let view = await local.hosts(); ; ) {
      const missing = list(view)
      if (missing.length < fewest) [fewest, since] = [missing.length, performance.now()]
      const next = missing.find(({ patienceMs }) => performance.now() - since < patienceMs)
      if (!next) return { view, missing }
      progress.update(`waiting for ${next.subject}`)
      view = await local.get('/v1/hosts', { watch: view.index, wait: '1000ms' })
    }
  } finally {
    progress.done()
  }
}

export const describeMissing = ({ subject, reason, steps }: PendingStep, prefix: string): string =>
  formatAdvice({ text: `${subject}: ${reason}`, steps }, prefix)

/** A host that has just gone silent keeps its data for some seconds, and no copy may take over. */
export const listUndecided = ({ hosts }: PlacementView, hostId: string): PendingStep[] =>
  hosts
    .filter(({ id, state }) => id === hostId && state === 'missing')
    .map(({ name }) => ({
      subject: `an answer from ${name}`,
      reason: 'none',
      patienceMs: RETRY_MS,
    }))

/** The handovers with these ids, and those from the lost host that a killed command may have begun. */
export const listUninstalled = (
  view: PlacementView,
  lostId: string,
  ids: readonly string[],
): PendingStep[] => {
  const { handovers = [] } = view.custody ?? {}
  const unheard = ids
    .filter((id) => !handovers.some((each) => each.id === id))
    .map(() => ({
      subject: 'the promotion',
      reason: 'its host has not confirmed it',
      patienceMs: RETRY_MS,
    }))
  const open = handovers
    .filter(({ from, to, installed }) => from === lostId && to !== lostId && !installed)
    .filter(({ to }) => view.hosts.some(({ id }) => id === to))
    .map((handover) => ({
      subject: `${listVolumes(handover)} on ${nameOfHost(view, handover.to)}`,
      reason: handover.error ?? 'that host has not taken over',
      steps: handover.steps,
      patienceMs: handover.error || isAway(view, handover.to) ? 0 : WORK_MS,
    }))
  return [...unheard, ...open]
}

const isAway = ({ hosts }: PlacementView, hostId: string | undefined): boolean =>
  hosts.some((host) => host.id === hostId && !isHostReporting(host))

/** Its data or a replica was on the lost host, or a replica has yet to find a new one. */
const isAffected = (project: string, { effects, placement, lost }: RemovalPlan): boolean =>
  effects.some(({ services }) => services.some((key) => isInProject(key, project))) ||
  placement.replicas.some(
    (each) => each.project === project && (each.moving || (each.host ?? lost.id) === lost.id),
  )

export const listUnready = (
  view: PlacementView,
  plan: RemovalPlan,
  prefix?: string,
): PendingStep[] =>
  view.replicas
    .filter(({ project }) => isAffected(project, plan))
    .filter(({ ready, run, only }) => !ready && !run && !isAway(view, only))
    .filter((replica) => !lacksOnlyHost(view, replica))
    .filter(({ status }) => status?.state !== 'stopped' && status?.state !== 'done')
    .map((replica) => ({
      subject: replicaName(replica),
      reason: replicaReason(replica, prefix) || 'it is not ready',
      patienceMs: choosePatience(replica),
    }))

/** The plan has said that a member waits for a new host. Its service works without it. */
const lacksOnlyHost = ({ hosts, replicas }: PlacementView, replica: ReplicaView): boolean => {
  const members = replicas.filter((each) => serviceOf(each) === serviceOf(replica))
  const ready = members.filter((each) => each.ready).length
  return (
    !replica.host && hosts.length < members.length && ready >= (replica.members_needed ?? Infinity)
  )
}

const choosePatience = ({ stuck, status }: ReplicaView): number => {
  if (stuck || status?.state === 'failed' || status?.state === 'paused') return SYNC_MS
  const isFailing = status?.crash_loop || status?.health?.status === 'unhealthy'
  return isFailing || status?.state === 'waiting' || status?.state === 'backoff'
    ? RETRY_MS
    : WORK_MS
}

/** Those of `names` that serve, ask for a standby copy, and have none on a host of the cluster. */
export const listUnprotected = (view: PlacementView, names: readonly string[]): PendingStep[] => {
  const { hosts, replicas, volumes = [], custody } = view
  const serving = replicas.filter(({ ready }) => ready).map(serviceOf)
  return volumes
    .filter((volume) => names.includes(volume.name) && serving.includes(serviceOf(volume)))
    .filter(({ name }) => custody?.protections?.some(({ volume }) => volume === name))
    .flatMap(({ name, host }) => {
      const { copy, to, error, steps } =
        custody?.standbys.findLast((each) => each.from === host && each.volumes.includes(name)) ??
        {}
      const hasTarget = hosts.some((each) => each.id === to && isHostReporting(each))
      if (copy && hasTarget) return []
      return {
        subject: `a new standby copy of ${name}`,
        reason: error ?? 'it is not complete yet',
        steps,
        patienceMs: hasTarget && !error ? WORK_MS : RETRY_MS,
      }
    })
}
