// Divides the volumes of each project into sets, and names the data that is in none. Pure.

import { projectOfKey, splitServiceKey } from '../../../lib/replica-key.ts'
import { listLinkedServices, listSpecs } from '../../../scheduler/custody/data-unit.ts'
import { findHolder } from '../../../scheduler/custody/handovers.ts'
import type { DataVolume } from '../../../scheduler/custody/records.ts'
import { listFolderUsers, locateVolume } from '../../../scheduler/data-locality.ts'
import { type ClusterState, hostName, volumeKey } from '../../../scheduler/state.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import { mayHoldData } from '../../../spec/container/mount-path.ts'
import { listNetworkShares } from '../../../spec/container/network-share.ts'
import { listBinds } from '../../../spec/service/folder-conversion.ts'
import { memberOfVolume } from '../../../spec/service/members.ts'
import { copiedVolume, parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import {
  hostBoundResources,
  isOneOffSpec,
  type ServiceSpec,
} from '../../../spec/service/service-spec.ts'
import type {
  Omission,
  UnsavedData,
  VolumeSet,
  VolumeSets,
} from '../../../spec/service/volume-sets.ts'
import { constraintCapability } from '../../../spec/versions/capabilities.ts'
import { listReplicatedSets } from './replicated-sets.ts'

type OwnedData = DataVolume & { service: string }

/** Without a `name` it holds no data. */
type Gap = Omission & Partial<UnsavedData>

export const listVolumeSets = (view: ClusterView): VolumeSets => {
  const { state } = view
  const groups = new Map<string, { host: string; volumes: OwnedData[] }>()
  const replicated = listReplicatedSets(view)
  const omitted: Gap[] = [
    ...replicated.gaps,
    ...listDeployed(state).flatMap(([service, spec]) => listOtherData(state, service, spec)),
    ...listFormerFolders(state),
  ]
  for (const volume of listOwnedVolumes(state)) {
    const { name, service } = volume
    const host = findCurrentHost(view, name)
    if (host === undefined) {
      omitted.push({ service, what: `the volume ${name}, which does not exist yet` })
      continue
    }
    // After `down`, nothing says which services share a volume, so those of a host stay together.
    const linked = state.services.has(service) ? listLinkedServices(state, [service]) : []
    const key = `${host} ${projectOfKey(service)} ${linked}`
    groups.set(key, { host, volumes: [...(groups.get(key)?.volumes ?? []), volume] })
    if (!findHolder(state, name)) omitted.push(...listNamesakes(state, volume, host))
  }
  return {
    sets: [
      ...[...groups.values()].map(({ host, volumes }) => toVolumeSet(state, host, volumes)),
      ...replicated.sets,
    ],
    omitted: omitted.map(({ service, what }) => ({ service, what })),
    unsaved: omitted.flatMap(({ name, ...gap }) => (name ? { ...gap, name } : [])),
    architectures: Object.fromEntries([...state.hosts].map(([id, { arch }]) => [id, arch ?? ''])),
  }
}

/** The host that has the volume's current data, or had it until it was lost. */
export const findCurrentHost = (view: ClusterView, name: string): string | undefined => {
  const { state } = view
  return (
    findHolder(state, name) ??
    locateVolume(name, view).find(
      (id) => state.volumes.has(volumeKey(id, name)) || state.hosts.get(id)?.data.includes(name),
    )
  )
}

const listDeployed = ({ services }: ClusterState): [string, ServiceSpec][] =>
  [...services].flatMap(([key, { spec }]) => (isOneOffSpec(spec) ? [] : [[key, spec]]))

/** Once for each project that uses it, and by name, so that archives keep their order. */
const listOwnedVolumes = (state: ClusterState): OwnedData[] => {
  const recorded = [...state.volumes.values()].filter(({ host }) => state.hosts.has(host))
  const declared = listDeployed(state).flatMap(([service, { placement, host }]) =>
    [...placement.volumes, ...listNetworkShares(host)].map((name) => ({ name, service })),
  )
  const entries = [...recorded, ...declared]
    .filter(({ name }) => !parseReplicaCopy(name))
    .filter(({ service }) => !state.services.get(service)?.spec.placement.is_global)
    .filter(({ name, service }) => !memberOfVolume(state.services.get(service)?.spec ?? {}, name))
    .map((volume) => [`${projectOfKey(volume.service)} ${volume.name}`, volume] as const)
  return [...new Map(entries).values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

const toVolumeSet = (
  state: ClusterState,
  host: string,
  volumes: readonly OwnedData[],
): VolumeSet => {
  const owners = volumes.map(({ service }) => service)
  const services = listLinkedServices(state, owners).filter((key) =>
    owners.map(projectOfKey).includes(projectOfKey(key)),
  )
  const specs = listSpecs(state, services)
  return {
    services,
    images: [...new Set(specs.map(({ image }) => image))],
    host,
    constraints: specs
      .flatMap(({ placement }) => placement.constraints)
      .filter((constraint) => !constraintCapability(constraint)),
    is_pinned: specs.some((spec) => hostBoundResources(spec).length > 0),
    volumes: volumes.map(({ name, service, anonymous }) => ({
      name,
      service,
      ...(anonymous && {
        anonymous: {
          number: anonymous.number,
          target: anonymous.target,
          by_image: anonymous.byImage,
        },
      }),
    })),
  }
}

/** Such as those of a global service that is down. After a handover they are only superseded data. */
const listNamesakes = (state: ClusterState, { name, service }: OwnedData, current: string): Gap[] =>
  [...state.hosts.keys()]
    .filter((id) => id !== current && state.volumes.has(volumeKey(id, name)))
    .map((id) => ({ service, name, what: `the other volume ${name}, on ${hostName(state, id)}` }))

/** `down` has deleted the specs, which had the paths. */
const listFormerFolders = (state: ClusterState): Gap[] =>
  [...new Set([...state.hosts.values()].flatMap(listFolderUsers))]
    .filter((service) => !state.services.has(service))
    .map((service) => ({ service, name: service, what: 'the paths that it had mounted writable' }))

const listOtherData = (state: ClusterState, service: string, spec: ServiceSpec): Gap[] => {
  const { placement, host, members } = spec
  const gaps: Omit<Gap, 'service'>[] = []
  const hasVolumes =
    (placement.has_data && !placement.has_folder) ||
    placement.volumes.length > 0 ||
    [...state.volumes.values()].some((each) => each.service === service)
  if (placement.is_global && hasVolumes)
    gaps.push({ name: service, what: 'its volumes on each host, because it has mode: global' })
  // An export pauses all its services at once, and would take this one offline.
  if (members?.volumes.length && !copiedVolume(spec))
    gaps.push({
      name: service,
      what: 'the volumes of its members; save a dump of its data instead',
    })
  for (const { source, path = source, isWritable } of placement.has_folder ? listBinds(spec) : [])
    if (isWritable && mayHoldData(source))
      gaps.push({ name: path, what: `the mounted path ${source}` })
  for (const source of host.VolumesFrom ?? []) gaps.push(describeLender(state, source))
  return gaps.map((gap) => ({ service, ...gap }))
}

const describeLender = (state: ClusterState, source: string): Omit<Gap, 'service'> => {
  const [container = ''] = source.split(':')
  const what = `its volumes_from ${source}, unless their own service is in the archive`
  const [owner] =
    listDeployed(state).find(
      ([key, { container_name = `${splitServiceKey(key).join('-')}-1` }]) =>
        container_name === container,
    ) ?? []
  return { what, name: owner ?? container, ...(owner && { owner }) }
}
