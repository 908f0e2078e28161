// Which host has the current generation of a volume. The handover with the highest one decides, so
// neither a clock nor the order in which records arrive matters.

import { parseReplicaId, toReplicaKey } from '../../lib/replica-key.ts'
import { replicaVolumes } from '../../spec/service/members.ts'
import { copyName } from '../../spec/service/volume-copies.ts'
import type { NamespaceGroup } from '../groups/namespace-groups.ts'
import { type Claim, type ClusterState, type ServiceRecord, volumeKey } from '../state.ts'
import { type DataVolume, type Handover, volumeNames } from './records.ts'

/** A replica. What the other members of its group mount ties it down too. */
export type VolumeUser = { key: string; service: ServiceRecord; group?: NamespaceGroup | undefined }

export const usesVolume = (
  { key, service, group = [] }: VolumeUser,
  volume: DataVolume,
): boolean => {
  const members = [
    { key, service },
    ...group.map((each) => ({ ...each, key: `${each.serviceKey}/1` })),
  ]
  return members.some(({ key, service: { spec } }) =>
    volume.anonymous
      ? spec.placement.has_data &&
        key === toReplicaKey(volume.service ?? '', volume.anonymous.number)
      : !spec.placement.is_global &&
        replicaVolumes(spec, parseReplicaId(key).number).includes(volume.name),
  )
}

export const isDoneOn = ({ custody }: ClusterState, { id }: Handover, hostId: string): boolean =>
  custody.done.has(`${id}/${hostId}`)

const listHandovers = ({ custody }: ClusterState, volume: string): Handover[] =>
  custody.handovers.filter(({ volumes }) => volumeNames(volumes).includes(volume))

/** Its host was removed before it took over, so the old data, which is still in place, counts again. */
export const isVoid = (state: ClusterState, handover: Handover): boolean =>
  !state.hosts.has(handover.to) &&
  state.hostSpecs.get(handover.to)?.forgottenUntil !== undefined &&
  !isDoneOn(state, handover, handover.to)

/** Two sides of a partition may each make the same generation. A move has lost no write, and wins. */
const compareHandovers = (a: Handover, b: Handover): number =>
  b.generation - a.generation ||
  Number(b.via === 'move') - Number(a.via === 'move') ||
  (a.id < b.id ? 1 : -1)

export const findHandover = (state: ClusterState, volume: string): Handover | undefined =>
  listHandovers(state, volume)
    .filter((each) => !isVoid(state, each))
    .sort(compareHandovers)[0]

export const currentGeneration = (state: ClusterState, volumes: readonly DataVolume[]): number =>
  Math.max(
    0,
    ...volumes
      .flatMap(({ name }) => listHandovers(state, name))
      .map(({ generation }) => generation),
  )

/** The host that a handover has given the volume to, for as long as it has it. */
export const findHolder = (state: ClusterState, volume: string): string | undefined => {
  const handover = findHandover(state, volume)
  if (!handover || !state.hosts.has(handover.to)) return undefined
  const { to } = handover
  return !isDoneOn(state, handover, to) || state.volumes.has(volumeKey(to, volume)) ? to : undefined
}

/** The handover for which the host has yet to install the volume, or to set it aside. */
export const findOpenHandover = (
  state: ClusterState,
  volume: string,
  hostId: string,
): Handover | undefined => {
  const handover = findHandover(state, volume)
  const hasHadIt = listHandovers(state, volume).some(
    ({ from, to }) => from === hostId || to === hostId,
  )
  return handover && hasHadIt && !isDoneOn(state, handover, hostId) ? handover : undefined
}

/** The names of the replica's volumes that have ever been handed over. */
export const listHandedVolumes = ({ custody }: ClusterState, replica: VolumeUser): string[] =>
  volumeNames(
    custody.handovers.flatMap(({ volumes }) => volumes).filter((each) => usesVolume(replica, each)),
  )

export const listHolders = (state: ClusterState, replica: VolumeUser): string[] => [
  ...new Set(
    listHandedVolumes(state, replica).flatMap((volume) => findHolder(state, volume) ?? []),
  ),
]

/** The replica's data has gone from this host to another. */
export const isLeftBehind = (state: ClusterState, replica: VolumeUser, hostId: string): boolean =>
  listHolders(state, replica).some((holder) => holder !== hostId)

/** The volume on the new host that has the data for `name`, and the folder in it. */
export const locateSource = (
  { id, copy, earlier = [] }: Handover,
  name: string,
): { source: string; folder?: string } => {
  if (!copy)
    return {
      source: copyName(name, 'incoming', earlier.find((each) => each.name === name)?.id ?? id),
    }
  return copy.isSuperseded
    ? { source: copyName(name, 'superseded', copy.series) }
    : { source: copyName(name, 'standby', copy.series), folder: `${copy.takenAt}` }
}

/** A host that has missed several handovers completes only the latest. */
const hasCaughtUp = (
  state: ClusterState,
  hostId: string,
  volume: string,
  handover: Handover,
): boolean =>
  listHandovers(state, volume).some(
    (each) =>
      (each === handover || each.generation > handover.generation) && isDoneOn(state, each, hostId),
  )

/**
 * A claim ends when its data is handed over, even if its host has not heard of that. One at rest
 * outlasts a move. After a promotion or an import only a finished one does: its host may be dead, and
 * then nobody could start the replica.
 */
export const endsClaim = (
  state: ClusterState,
  replica: VolumeUser,
  { host, claim }: { host: string; claim: Claim },
  isAtRest: boolean,
): boolean => {
  if (!isLeftBehind(state, replica, host)) return false
  const wasTaken = state.custody.handovers.some(
    (each) =>
      each.via !== 'move' &&
      each.from === host &&
      each.volumes.some(
        (volume) => usesVolume(replica, volume) && !hasCaughtUp(state, host, volume.name, each),
      ),
  )
  return !isAtRest || (wasTaken && claim.report?.status.state !== 'done')
}
