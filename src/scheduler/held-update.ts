// An update whose dependencies are not met is held: no replica has begun the new version, and the
// wait may be long. Until it ends, hosts run the last stable version, so that its replicas are
// restarted and fail over as if no update had been requested.
import type { ServiceSpec } from '../spec/service/service-spec.ts'
import type { LocalReplicas } from './claims.ts'
import type { DependencyChecker } from './dependencies.ts'
import { checkConstraints } from './filters.ts'
import { isUpToDate, type Slot } from './slots.ts'
import type { ServiceRecord } from './state.ts'
import type { ClusterView } from './view.ts'

type HoldContext = {
  view: ClusterView
  dependencies: DependencyChecker
  local: Pick<LocalReplicas, 'containers'>
}

/** The service as this host runs it while its update is held. `slots` are all of that service. */
export const findStableService = (
  service: ServiceRecord,
  slots: readonly Slot[],
  context: HoldContext,
): ServiceRecord | undefined => {
  const { rollbackTarget: spec, rollbackHome: home = service.home, ...rest } = service
  if (!spec || service.spec.no_start) return undefined
  const { view, dependencies } = context
  const own = slots.filter(({ claimants }) => claimants.some(({ host }) => host === view.self))
  const isHeld =
    own.some((slot) => dependencies.unmet(slot).length > 0) &&
    own.every((slot) => hasOnlyVersion(slot, spec.version, context))
  return isHeld ? { ...rest, spec, home, converged: true } : undefined
}

/** A newer container may have converted its data already, so only a rollback replaces it. */
const hasOnlyVersion = (
  { key, claimants }: Slot,
  version: string,
  { view, local }: HoldContext,
): boolean =>
  [
    local.containers.get(key)?.version,
    claimants.find(({ host }) => host === view.self)?.claim.report?.version,
  ].every((found) => !found || found === version)

/** Not for a replica that the update adds, or on a host that was chosen for the new version only. */
export const canRunStable = (
  { key, number, service }: Slot,
  stable: ServiceRecord,
  { view: { self, state }, local }: HoldContext,
): boolean => {
  if (local.containers.has(key)) return true
  const { replicas, placement } = stable.spec
  return (
    (number <= replicas || placement.is_global) &&
    (service.spec.placement.has_data || !placement.has_data) &&
    checkConstraints(stable, self, state) === undefined
  )
}

/** It counts as stable for an update to `next`: one replica without a host keeps it from converging. */
export const isServingFirstVersion = (
  serviceKey: string,
  next: ServiceSpec,
  { slots }: ClusterView,
): boolean =>
  slots.some(
    (slot) =>
      slot.serviceKey === serviceKey &&
      slot.service.rollbackTarget === undefined &&
      slot.service.spec.version !== next.version &&
      isUpToDate(slot),
  )
