// When a failed update must not return to the version before it by itself.

import { leavesOwnersNetwork } from '../spec/service/namespaces.ts'
import { type ServiceSpec, writesData } from '../spec/service/service-spec.ts'
import { isNeverRetried } from '../spec/task/status.ts'
import { checkConversions } from './custody/conversions.ts'
import { withStandbyOf } from './custody/protection.ts'
import { currentFailure, currentReport, type Slot } from './slots.ts'
import type { ClusterState, DesiredService, ServiceRecord } from './state.ts'

/** Only a user takes a service out from behind its VPN. */
export const wouldBypassOwner = ({ spec, rollbackTarget }: DesiredService): boolean =>
  rollbackTarget !== undefined && leavesOwnersNetwork(spec, rollbackTarget)

/** The folder of that version lacks what the new one writes. */
export const wouldLeaveVolume = (
  serviceKey: string,
  { rollbackTarget }: DesiredService,
  state: ClusterState,
): boolean =>
  rollbackTarget !== undefined && checkConversions(state, serviceKey, rollbackTarget) !== undefined

/** `serfnode rollback` can still return to that version. */
export const withoutRollbackTarget = (service: DesiredService): DesiredService => {
  const { rollbackTarget: spec, rollbackHome: home = service.home, ...rest } = service
  return { ...rest, ...(spec && { lastStable: { spec, home } }) }
}

/** The old release has run to its end, like a script, and would run once more. `slots` are those of the service. */
export const wouldRunAgain = (slots: readonly Slot[]): boolean =>
  slots.some(({ service: { spec }, owner }) => {
    const state = owner?.claim.report?.status.state
    return isNeverRetried(spec.restart) && (state === 'done' || state === 'failed')
  })

/** Another image has run on the service's writable data, and may have converted it. */
export const wouldRunOnNewerData = (
  { spec, rollbackTarget, isRollback }: ServiceRecord,
  slots: readonly Slot[],
): boolean =>
  rollbackTarget !== undefined &&
  !isRollback &&
  mayConvertData(rollbackTarget, spec) &&
  slots.some((slot) => currentReport(slot)?.hasRun || currentFailure(slot)?.code === 'hook')

const mayConvertData = (old: ServiceSpec, next: ServiceSpec): boolean =>
  !next.rolls_back && next.image_mark !== old.image_mark && [old, next].every(writesData)

/** The spec that a rollback stores. Who may reach a service, and how its data is protected, are no part of a release. */
export const withCurrentSettings = (current: ServiceSpec, target: ServiceSpec): ServiceSpec => {
  const { reachable_from } = current
  return { ...withStandbyOf(current, target), ...(reachable_from && { reachable_from }) }
}
