// Up to 1.0.0. The record of such a host lists no volumes, so they are unknown, and not none.
import { lacksCapability } from '../../spec/versions/capabilities.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import { serviceOf } from '../hosts/bound-to-host.ts'

export const hasUnknownVolumes = (host: HostView): boolean => lacksCapability(host, 'custody')

/** The services that may have data on the host although no volume is recorded there. */
export const listServicesWithUnknownData = (
  { replicas, volumes = [] }: PlacementView,
  lost: HostView,
): string[] => {
  if (!hasUnknownVolumes(lost) || volumes.some(({ host }) => host === lost.id)) return []
  return [...new Set(replicas.filter(({ host, only }) => host === lost.id && !only).map(serviceOf))]
}
