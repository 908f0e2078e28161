// Which standby copies `down` renews once the services have stopped. Pure.
import { splitServiceKey } from '../../lib/replica-key.ts'
import type { StandbyView } from '../../views/custody-view.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { isInVolumeScope, type VolumeScope } from '../volumes/project-volumes.ts'

type Removal = {
  project: string
  /** Absent: all. */
  services?: readonly string[] | undefined
  deleted?: VolumeScope | undefined
}

/** After an earlier `down`, only the records of its volumes tell whose copy it is. */
export const needsLastCopy = (
  copy: Pick<StandbyView, 'from' | 'volumes' | 'services'>,
  placement: Pick<PlacementView, 'volumes'>,
  { project, services, deleted }: Removal,
): boolean => {
  const volumes = (placement.volumes ?? []).filter(
    ({ host, name }) => host === copy.from && copy.volumes.includes(name),
  )
  if (deleted && volumes.some((volume) => isInVolumeScope(volume, deleted))) return false
  return [
    ...copy.services.map(splitServiceKey),
    ...volumes.map((volume) => [volume.project, volume.service] as const),
  ].some(([owner, service]) => owner === project && (services?.includes(service) ?? true))
}
