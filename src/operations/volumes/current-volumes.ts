import type { HandoverView } from '../../views/custody-view.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { VolumeView } from '../../views/volume-view.ts'

/** The host has yet to set the volume aside. */
const replaces = ({ kept }: HandoverView, volume: VolumeView): boolean =>
  kept.some(({ host, name }) => host === volume.host && name === volume.name)

/** The old host's record outlasts the renaming of its volume by a moment. */
const hasArrivedElsewhere = ({ volumes = [], custody }: PlacementView, volume: VolumeView) => {
  const { from, to, installed } =
    custody?.handovers.findLast((each) => each.volumes.includes(volume.name)) ?? {}
  return (
    installed &&
    from === volume.host &&
    volumes.some(({ name, host }) => name === volume.name && host === to && host !== from)
  )
}

/** The volumes that exist and count. One that has been handed over is listed for its new host only. */
export const listCurrentVolumes = (placement: PlacementView): VolumeView[] =>
  (placement.volumes ?? []).flatMap((volume) => {
    const handover = placement.custody?.handovers.findLast((each) => replaces(each, volume))
    if (volume.state === 'lost' || handover?.installed || hasArrivedElsewhere(placement, volume))
      return []
    const host = placement.hosts.find(({ id }) => id === handover?.to)?.id ?? volume.host
    return { ...volume, host }
  })
