// What `leave` does to the services of a host, and whether the cluster may forget that host. Pure.
import { listCopies } from '../../../views/diagnosis/copy-notes.ts'
import { listVolumes, shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import { listCurrentVolumes } from '../../volumes/current-volumes.ts'
import {
  type ClusterFacts,
  countMembers,
  explainPin,
  isGlobalService,
  listDataFolders,
  serviceOf,
} from '../bound-to-host.ts'

export type LeavePlan = {
  isLast: boolean
  /** The services that go to another host with their volumes. */
  moving: string[]
  /** Those that no other host can take. */
  stopping: string[]
  /** Those of `stopping` that lose only a member, and go on without it. */
  spared?: string[]
  /** The volumes of lost hosts that have a copy here. */
  rescuable: string[]
}

const listServices = (replicas: readonly ReplicaView[]): string[] => [
  ...new Set(replicas.map(serviceOf)),
]

export const isLastHost = ({ self, hosts }: PlacementView): boolean =>
  hosts.every(({ id, left }) => id === self || left)

/** The replicas that a drain leaves on the host. */
const listHeldReplicas = ({ self, replicas }: PlacementView): ReplicaView[] =>
  replicas.filter(({ host, stuck }) => host === self && stuck !== undefined)

/** `drained` is the placement after a drain of the host. */
export const planLeave = (
  { placement, services }: ClusterFacts,
  drained: PlacementView,
): LeavePlan => {
  const { self, replicas } = placement
  if (isLastHost(placement)) {
    const stopping = listServices(replicas.filter(({ host }) => host === self))
    return { isLast: true, moving: [], stopping, rescuable: [] }
  }
  const folders = listDataFolders(services, self)
  const canMove = (replica: ReplicaView): boolean =>
    replica.stuck_code === 'held-by-data' &&
    !replica.only &&
    !explainPin(drained, replica, self) &&
    !folders.some(({ service }) => service === serviceOf(replica))
  const held = listHeldReplicas(drained)
  const stopping = held.filter((replica) => !canMove(replica))
  return {
    isLast: false,
    moving: listServices(held.filter(canMove)),
    stopping: listServices(stopping),
    spared: listServices(stopping.filter((replica) => countMembers(drained, replica).isEnough)),
    rescuable: listRescuable(placement, self),
  }
}

const listRescuable = (placement: PlacementView, hostId: string): string[] => {
  const copies = listCopies(placement)
    .filter(({ from, to }) => to === hostId && from !== hostId)
    .filter(
      ({ from }) => !placement.hosts.some((host) => host.id === from && isHostReporting(host)),
    )
  return [...new Set(copies.flatMap(({ volumes }) => volumes))]
}

/** Empty if the host can leave without any interruption. */
export const describeLeave = (
  { isLast, moving, stopping, spared = [], rescuable }: LeavePlan,
  name: string,
): string => {
  const down = stopping.filter((service) => !spared.includes(service))
  return [
    isLast &&
      `${name} is the last host, so the cluster ends, with its secret, settings, shared values, releases and saved logs`,
    moving.length > 0 &&
      `${moving.join(', ')} will move to another host with all data, and stop briefly for that`,
    down.length > 0 &&
      `${down.join(', ')} will stop${isLast ? '' : ` on ${name}, and cannot move to another host`}`,
    spared.length > 0 && `${spared.join(', ')} will go on without the member on ${name}`,
    (isLast || stopping.length > 0) && `volumes and data folders stay on ${name}`,
    rescuable.length > 0 &&
      `the host of ${listVolumes({ volumes: rescuable })} has left or does not answer, and the copy on ${name} can then no longer be promoted`,
  ]
    .filter(Boolean)
    .join('; ')
}

/** The data without which a service might start empty, now or at a later `up`, if the host were removed. */
export const listNeededData = ({ placement, services }: ClusterFacts, hostId: string): string[] => {
  const missed = (placement.volumes ?? []).filter(({ state }) => state === 'lost')
  const volumes = [...listCurrentVolumes(placement), ...missed]
    .filter((volume) => volume.host === hostId && !isGlobalService(placement, serviceOf(volume)))
    .map(({ name }) => name)
  const folders = listDataFolders(services, hostId)
    .filter(({ service }) => !isGlobalService(placement, service))
    .map(({ path }) => path)
  const data = [
    ...[...volumes, ...listRescuable(placement, hostId)].map(shortVolumeName),
    ...folders,
  ]
  if (data.length > 0) return [...new Set(data)]
  return [...new Set(listRemaining({ ...placement, self: hostId }))]
    .filter((service) => !isGlobalService(placement, service))
    .map((service) => `what ${service} keeps there`)
}

/** The services that the host still holds. A stopped replica stays on its host after its data has moved. */
export const listRemaining = (placement: PlacementView): string[] => {
  const { self, custody } = placement
  const here = listCurrentVolumes(placement).filter(({ host }) => host === self)
  const hasMoved = (replica: ReplicaView): boolean =>
    !replica.ready &&
    !here.some((volume) => serviceOf(volume) === serviceOf(replica)) &&
    custody?.handovers.findLast(({ services }) => services.includes(serviceOf(replica)))?.from ===
      self
  return listHeldReplicas(placement).flatMap((replica) =>
    hasMoved(replica) ? [] : serviceOf(replica),
  )
}
