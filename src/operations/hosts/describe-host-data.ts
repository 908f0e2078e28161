// What goes with a host that is removed, and what becomes of its services. Pure.
import { toServiceKey } from '../../lib/replica-key.ts'
import { RECOVERY_CAPABILITY } from '../../spec/service/capabilities.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { listCopies, listCopyNames } from '../../views/diagnosis/copy-notes.ts'
import { nameOfHost, shortVolumeName } from '../../views/diagnosis/custody-notes.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import { replicaName } from '../../views/text/replica-labels.ts'
import type { VolumeView } from '../../views/volume-view.ts'
import { listCurrentVolumes } from '../volumes/current-volumes.ts'
import { hasCapability } from './check-capabilities.ts'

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
    const copy = copyHost ? `copy on ${nameOfHost(placement, copyHost)}` : 'no copy'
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

/** The question of `host rm`. */
export const describeRemoval = (placement: PlacementView, lost: HostView): string => {
  const { hosts, replicas } = placement
  const copied = new Set(
    listCopies(placement).flatMap(({ from, to, lacks, services }) =>
      from === lost.id && to !== lost.id && !lacks ? services : [],
    ),
  )
  // An older host starts a service empty beside its copy.
  const waits = hosts.every((host) => host === lost || hasCapability(host, RECOVERY_CAPABILITY))
  const exposed = replicas.filter(
    (replica) =>
      replica.host === lost.id &&
      !(waits && copied.has(toServiceKey(replica.project, replica.service))),
  )
  // A stopped replica, or one whose host has only just become unreachable, may have data and not
  // be stuck.
  const emptied =
    exposed.flatMap((replica) => (replica.stuck ? replicaName(replica) : [])).join(', ') ||
    (exposed.length > 0 &&
      `services with data on ${lost.name}${waits && copied.size > 0 ? ' and no copy' : ''}`)
  const data = describeHostData(placement, lost.id).join(', ')
  return [
    emptied ? `${emptied} will start elsewhere with empty volumes` : `${lost.name} will be removed`,
    data && `with ${lost.name} go: ${data}`,
    !emptied && !data && 'no service waits for its data',
    ...[...copied].map((service) =>
      waits
        ? `${service} has a copy, and will wait until you run: serfnode promote ${service}`
        : `to use the copy instead, first run: serfnode promote ${service}`,
    ),
    ...(lost.warnings ?? []).map((warning) => `note that ${warning}`),
  ]
    .filter(Boolean)
    .join('; ')
}
