// What `down` cannot do on a host that is away. No deletion is left for its return: that host would serve
// the data until it has heard of it, and by then the name may belong to new data.

import { describeUnreachable, isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { listCopies, listCopyNames } from '../../views/diagnosis/copy-notes.ts'
import { listVolumes } from '../../views/diagnosis/custody-notes.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import { hasUnknownVolumes } from '../migrations/unknown-volumes.ts'
import { listCurrentVolumes } from '../volumes/current-volumes.ts'
import { isInVolumeScope, type VolumeScope } from '../volumes/project-volumes.ts'

const listAbsentHosts = ({ self, hosts }: PlacementView): HostView[] =>
  hosts.filter((host) => host.id !== self && !isHostReachable(host))

/** Throws CommandError if a volume of `scope` would survive on a host that is away, for the next `up` to serve. */
export const assertDeletable = (placement: PlacementView, scope: VolumeScope): void => {
  const selected = listCurrentVolumes(placement).filter((each) => isInVolumeScope(each, scope))
  for (const host of listAbsentHosts(placement)) {
    const volumes = selected.filter((each) => each.host === host.id).map(({ name }) => name)
    if (volumes.length === 0 && !hasUnknownVolumes(host)) continue
    const subject = listVolumes({ volumes }) || `the volumes that ${host.name} may have`
    const isAmbiguous = placement.hosts.some((other) => other !== host && other.name === host.name)
    throw new CommandError(
      'conflict',
      `cannot delete ${subject}: ${host.name} ${describeUnreachable(host)}, so no volume was deleted`,
      {
        hint: [
          {
            text: `repeat the command when ${host.name} is back, or leave out -v to keep the data\nif it is gone for good, first`,
            command: `serfnode host rm ${isAmbiguous ? host.id : host.name}`,
          },
        ],
      },
    )
  }
}

/** A line for each host that is away, and for each standby copy of `scope` that stays there. */
export const describeAbsentHosts = (
  placement: PlacementView,
  scope: VolumeScope | undefined,
  serfnode: string,
): string[] => {
  const deleted = (placement.volumes ?? []).flatMap((volume) =>
    scope && isInVolumeScope(volume, scope) ? volume.name : [],
  )
  return listAbsentHosts(placement).flatMap((host) => {
    const absence = `${host.name} ${describeUnreachable(host)}`
    const copies = listCopies(placement)
      .filter(({ to, state }) => to === host.id && state !== 'superseded')
      .flatMap((copy) =>
        listCopyNames({ ...copy, volumes: copy.volumes.filter((name) => deleted.includes(name)) }),
      )
    const note = scope ? '; no volume was deleted there' : ''
    return [
      ...(host.left ? [] : [`${absence} and will remove its containers when it is back${note}`]),
      ...copies.map(
        (name) => `kept volume ${name}: ${absence}; when it is back: ${serfnode} volume rm ${name}`,
      ),
    ]
  })
}
