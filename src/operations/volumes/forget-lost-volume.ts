import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { describeCopy, listCopies } from '../../views/diagnosis/copy-notes.ts'
import { nameOfHost } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { hasVolumeName, type VolumeView } from '../../views/volume-view.ts'
import type { OperationContext } from '../context.ts'
import { awaitCluster } from '../hosts/await-cluster.ts'
import type { Consent } from '../streams/confirm.ts'
import { forgetVolumes } from './forget-volumes.ts'

/** Lets the replicas that wait for a lost volume start without it. */
export const forgetLostVolume = async (
  name: string,
  consent: Consent,
  context: OperationContext,
): Promise<void> => {
  const host = await requireHost(context)
  const placement = await awaitCluster(host)
  const isSelected = (volume: VolumeView): boolean =>
    volume.state === 'lost' && hasVolumeName(volume, name)
  const { volumes = [] } = placement
  const lost = volumes.filter(isSelected)
  if (lost.length === 0) {
    const names = volumes.flatMap((volume) => (volume.state === 'lost' ? volume.name : []))
    throw new CommandError('conflict', `no volume called ${name} is missing`, {
      hint:
        names.length > 0
          ? `missing volumes: ${[...new Set(names)].join(', ')}`
          : [{ text: 'see what the replicas wait for with', command: 'serfnode ps' }],
    })
  }
  await consent(describeForgetting(name, lost, placement, commandPrefix(context)))
  await forgetVolumes(host, isSelected)
}

/** The question of `volume forget`. */
export const describeForgetting = (
  name: string,
  lost: readonly VolumeView[],
  placement: PlacementView,
  prefix: string,
): string => {
  const names = lost.map(({ host }) => nameOfHost(placement, host))
  const services = new Set(lost.map(({ project, service }) => toServiceKey(project, service)))
  const copy = listCopies(placement).find(
    ({ volumes, lacks }) => !lacks && lost.some((each) => volumes.includes(each.name)),
  )
  const alternative = copy
    ? `; it has the copy ${describeCopy(copy, placement)}; to start on that instead: ${prefix} promote ${copy.services[0] ?? [...services][0]}`
    : ''
  const other = lost.find((each) => each.substitute_host)?.substitute_host
  const substitute = other ? `the volume on ${nameOfHost(placement, other)}` : 'an empty volume'
  return `${[...services].join(', ')} will start with ${substitute} in place of ${name}, which was on ${names.join(', ')}${alternative}`
}
