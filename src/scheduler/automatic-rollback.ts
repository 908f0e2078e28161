// When a failed update must not return to the version before it by itself.
import { leavesOwnersNetwork } from '../spec/service/namespaces.ts'
import { checkConversions } from './custody/conversions.ts'
import type { ClusterState, DesiredService } from './state.ts'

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
