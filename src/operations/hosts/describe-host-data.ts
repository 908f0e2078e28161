// What goes with a host that is removed. Pure.

import { toServiceKey } from '../../lib/replica-key.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { listCopies, listCopyNames } from '../../views/diagnosis/copy-notes.ts'
import { nameOfHost, shortVolumeName } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { VolumeView } from '../../views/volume-view.ts'
import { listCurrentVolumes } from '../volumes/current-volumes.ts'
import { listOtherMembers } from './bound-to-host.ts'

/** The host of the newest complete copy that is not beside the volume. */
const findCopyHost = (placement: PlacementView, { name, host }: VolumeView): string | undefined =>
  listCopies(placement).find(
    ({ volumes, to, lacks }) => volumes.includes(name) && to !== host && !lacks,
  )?.to

/** Every volume that the cluster knows on a host: current data, replaced data and copies. */
export const describeHostData = (placement: PlacementView, hostId: string): string[] => {
  const current = listCurrentVolumes(placement).filter(({ host }) => host === hostId)
  const describe = (volume: VolumeView): string => {
    const copyHost = findCopyHost(placement, volume)
    const uncopied =
      listOtherMembers(placement, volume).length > 0 ? 'one of its members' : 'no copy'
    const copy = copyHost ? `copy on ${nameOfHost(placement, copyHost)}` : uncopied
    return `${shortVolumeName(volume.name)} (${toServiceKey(volume.project, volume.service)}, ${copy})`
  }
  const replaced = (placement.custody?.handovers ?? [])
    .flatMap(({ kept }) => kept)
    .filter(({ host, name }) => host === hostId && !current.some((each) => each.name === name))
    .map(({ name }) =>
      parseCopyName(name) ? name : `${name} (its data from before it was replaced)`,
    )
  const copies = listCopies(placement)
    .filter(({ to }) => to === hostId)
    .flatMap(listCopyNames)
  return [...current.map(describe), ...new Set([...replaced, ...copies].map(shortVolumeName))]
}
