// Whether the cluster can spare a host. It is asked before and after each reboot. Pure.
import { isRebootBegun } from '../../../spec/settings/reboot-labels.ts'
import { remainingUpgradeMs } from '../../../spec/versions/upgrade-grace.ts'
import { findBestCopy, isUnderWay, listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import type { DiagnosedPlacement, ProblemKind } from '../../../views/diagnosis/problem.ts'
import type { ReplicaView } from '../../../views/placement-view.ts'
import { replicaName, replicaReason } from '../../../views/text/replica-labels.ts'
import { serviceOf } from '../bound-to-host.ts'
import { listActiveReplicas } from './plan-reboot.ts'

/** `ownId` is the host whose turn it is. That its reboot has begun is no trouble. */
type TroubleRule = (
  placement: DiagnosedPlacement,
  unixMs: number,
  ownId?: string,
) => string | undefined

/** Those of hosts and replicas follow from the other rules. The rest get no worse by a reboot. */
const BLOCKING_KINDS: readonly ProblemKind[] = ['partition', 'service-down', 'crash-loop']

export const findBusyHost: TroubleRule = ({ hosts }, unixMs, ownId) =>
  hosts
    .filter(({ left }) => !left)
    .map(({ id, name, state, labels }) => {
      if (state === 'gone' || state === 'missing') return `${name} is unreachable`
      if (state !== 'up' && state !== 'drained') return `${name} is ${state}`
      if (isRebootBegun(labels) && id !== ownId) return `${name} is being rebooted`
      return remainingUpgradeMs(labels, unixMs) > 0 ? `${name} is being upgraded` : undefined
    })
    .find(Boolean)

const blockingProblem: TroubleRule = ({ problems = [] }) =>
  problems.find(({ kind }) => BLOCKING_KINDS.includes(kind))?.title

/** A member, or a global service's replica, does not run on a host that a user has drained. */
const unreadyReplica: TroubleRule = (placement) => {
  const isDrainedOff = ({ host, status }: ReplicaView): boolean =>
    !status && placement.hosts.some(({ id, state }) => id === host && state === 'drained')
  const replica = listActiveReplicas(placement).find(
    (each) => each.moving || (!each.ready && !isDrainedOff(each)),
  )
  if (!replica) return undefined
  const state = `${replicaName(replica)} is ${replica.moving ? 'moving' : 'not ready'}`
  return [state, replicaReason(replica)].filter(Boolean).join(': ')
}

const movingData: TroubleRule = ({ custody }) => {
  const move = custody?.moves.find(isUnderWay)
  return move && `${listVolumes(move)} is being moved`
}

/** A copy that no host can take is not waited for. The plan says that the service has none. */
const lackingCopy: TroubleRule = (placement) => {
  const active = listActiveReplicas(placement).map(serviceOf)
  const isLacking = (key: string): boolean =>
    active.includes(key) &&
    (!findBestCopy(placement, key) ||
      (placement.problems ?? []).some(({ id }) => id === `standby/${key}`))
  const standby = placement.custody?.standbys.findLast(
    ({ to, services }) => to && services.some(isLacking),
  )
  if (!standby) return undefined
  return [`${listVolumes(standby)} has no current standby copy`, standby.error]
    .filter(Boolean)
    .join(': ')
}

const RULES = [findBusyHost, blockingProblem, movingData, unreadyReplica, lackingCopy]

export const findTrouble: TroubleRule = (placement, unixMs, ownId) =>
  RULES.map((rule) => rule(placement, unixMs, ownId)).find(Boolean)
