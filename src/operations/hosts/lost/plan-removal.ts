// What the removal of a lost host means for all projects. Pure.

import { pickUserLabels } from '../../../connect/clusters/cluster-labels.ts'
import type { NextStep } from '../../../lib/steps.ts'
import { lacksCapability } from '../../../spec/versions/capabilities.ts'
import type { CopyView, HandoverView } from '../../../views/custody-view.ts'
import { findNewestCopy, listCopies } from '../../../views/diagnosis/copy-notes.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { HostView, PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import type { VolumeView } from '../../../views/volume-view.ts'
import { listServicesWithUnknownData } from '../../migrations/unknown-volumes.ts'
import { listCurrentVolumes } from '../../volumes/current-volumes.ts'
import {
  type ClusterFacts,
  explainPin,
  isGlobalService,
  listDataFolders,
  listOtherMembers,
  listStoppedServices,
  serviceOf,
} from '../bound-to-host.ts'

/** `data` has the names of volumes, or the path of a folder. */
export type RemovalEffect = { services: readonly string[]; data: readonly string[] } & (
  | { type: 'promote'; copy: CopyView; afterRemoval?: boolean }
  | { type: 'refused'; copy: CopyView; reason: string; steps: readonly NextStep[] }
  | { type: 'wait'; copy?: CopyView }
  | { type: 'return'; host: string }
  | { type: 'refill'; member: number; ready: number; needed: number }
  | { type: 'pinned'; reason: string }
  | { type: 'standby'; namesHost: boolean }
  | { type: 'empty' | 'lose-volume' | 'lose-folder' | 'start' }
)

export const planRemoval = (
  { placement, services }: ClusterFacts,
  lost: HostView,
  promotes: boolean,
): RemovalEffect[] => {
  const kept: RemovalEffect[] = listUnfinishedArrivals(placement, lost).map(
    ({ services, volumes: data, from: host }) => ({ type: 'return', services, data, host }),
  )
  const isKept = (name: string): boolean => kept.some(({ data }) => data.includes(name))
  for (const copy of rankCopies(placement, lost))
    if (!copy.volumes.some(isKept)) kept.push(planCopy(copy, placement, promotes))
  return [
    ...kept,
    ...listVolumesOf(placement, lost)
      .filter(({ name }) => !isKept(name))
      .map((volume) => planLoss(volume, placement)),
    ...listServicesWithUnknownData(placement, lost).map(
      (service): RemovalEffect => ({ type: 'empty', services: [service], data: [] }),
    ),
    ...listDataFolders(services, lost.id).map(
      ({ path, service }): RemovalEffect => ({
        type: 'lose-folder',
        services: [service],
        data: [path],
      }),
    ),
    ...listStoppedServices(placement, lost.id).map(
      (service): RemovalEffect => ({ type: 'start', services: [service], data: [] }),
    ),
    ...listPinned(placement, lost),
    ...listLostStandbys(placement, lost),
  ]
}

/** The former host still has the data, which counts again once the lost one is removed. */
const listUnfinishedArrivals = (
  { custody, hosts }: PlacementView,
  lost: HostView,
): HandoverView[] =>
  (custody?.handovers ?? []).filter(
    ({ from, to, installed }) =>
      to === lost.id &&
      !installed &&
      hosts.some((host) => host.id === from && isHostReporting(host)),
  )

const isUsable = (copy: CopyView, placement: PlacementView): boolean =>
  copy.services.length > 0 && findNewestCopy(placement, [copy]) !== undefined

/** The complete copies of the host's data, the newest first. Only `promote` goes back to an older one. */
const rankCopies = (placement: PlacementView, { id }: HostView): CopyView[] =>
  listCopies(placement).filter(({ from, to, lacks }) => from === id && to !== id && !lacks)

const planCopy = (copy: CopyView, placement: PlacementView, promotes: boolean): RemovalEffect => {
  const recorded = (placement.volumes ?? []).filter(({ name }) => copy.volumes.includes(name))
  const services = copy.services.length > 0 ? copy.services : [...new Set(recorded.map(serviceOf))]
  const subject = { services, data: copy.volumes, copy }
  if (promotes && isUsable(copy, placement)) return { type: 'promote', ...subject }
  return { type: 'wait', ...subject }
}

/** Also a volume that was gone before. */
const listVolumesOf = (placement: PlacementView, { id }: HostView): VolumeView[] => {
  const current = listCurrentVolumes(placement)
  const missed = (placement.volumes ?? []).filter(
    ({ name, state }) => state === 'lost' && !current.some((each) => each.name === name),
  )
  return [...current, ...missed].filter(({ host }) => host === id)
}

const planLoss = (volume: VolumeView, placement: PlacementView): RemovalEffect => {
  const service = serviceOf(volume)
  const others = listOtherMembers(placement, volume)
  const [{ members_needed: needed } = {}] = others
  const isKept = ({ number }: ReplicaView): boolean =>
    listCurrentVolumes(placement).some(
      (each) => serviceOf(each) === service && each.member === number,
    )
  if (volume.member && needed && others.some(isKept)) {
    const ready = others.filter((each) => each.ready).length
    return {
      type: 'refill',
      services: [service],
      data: [volume.name],
      member: volume.member,
      ready,
      needed,
    }
  }
  const subject = { services: [service], data: [volume.name] }
  if (isGlobalService(placement, service)) return { type: 'lose-volume', ...subject }
  // The node that removes the host decides. One of 1.18.0 lets the service start empty.
  const { self, hosts } = placement
  if (!hosts.some((host) => host.id === self && lacksCapability(host, 'reachable-from')))
    return { type: 'wait', ...subject }
  return { type: volume.state === 'unused' ? 'lose-volume' : 'empty', ...subject }
}

const listPinned = (placement: PlacementView, { id }: HostView): RemovalEffect[] => {
  const reasons = placement.replicas
    .filter(
      ({ host, only, unfit, members_needed }) =>
        !only && !members_needed && (host ? host === id : !(id in unfit)),
    )
    .map((replica) => [serviceOf(replica), explainPin(placement, replica, id)] as const)
  return [...new Map(reasons)].flatMap(([service, reason]) =>
    reason ? { type: 'pinned', services: [service], data: [], reason } : [],
  )
}

const listLostStandbys = ({ custody }: PlacementView, lost: HostView): RemovalEffect[] =>
  (custody?.standbys ?? [])
    .filter(({ to }) => to === lost.id)
    .map(({ services, volumes: data }) => {
      const namesHost = (custody?.protections ?? []).some(
        ({ volume, host }) => data.includes(volume) && host === lost.name,
      )
      return { type: 'standby', services, data, namesHost }
    })

/** The first effect that the user has not agreed to, and that costs data or a service. */
export const findWorsening = (
  agreed: readonly RemovalEffect[],
  current: readonly RemovalEffect[],
): RemovalEffect | undefined => {
  const keyOf = ({ type, services, data }: RemovalEffect): string => `${type} ${services} ${data}`
  const takenOf = (effect: RemovalEffect): string => ('copy' in effect && effect.copy?.taken) || ''
  return current
    .filter(({ type }) => type !== 'return' && type !== 'standby')
    .find(
      (effect) =>
        !agreed.some((each) => keyOf(each) === keyOf(effect) && takenOf(each) <= takenOf(effect)),
    )
}

/** Those that a replacement gets. It has a login of its own. */
export const inheritedLabels = ({ labels }: HostView): Record<string, string> =>
  pickUserLabels(labels)
