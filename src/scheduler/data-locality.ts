// Finds the hosts that have a replica's data: its named volumes, anonymous volumes and bind mounts.
// Several hosts may have a volume of the same name; the one that used it last has the real data.

import { replicaService } from '../lib/replica-key.ts'
import type { Advice } from '../lib/steps.ts'
import { shellQuote } from '../lib/strings.ts'
import { replicaVolumes } from '../spec/service/members.ts'
import { hostBoundResources } from '../spec/service/service-spec.ts'
import { findHolder, listHolders } from './custody/handovers.ts'
import { checkConstraints } from './filters.ts'
import type { Slot } from './slots.ts'
import {
  type ClusterState,
  type HostRecord,
  hostName,
  type ServiceVersion,
  volumeKey,
} from './state.ts'
import type { ClusterView } from './view.ts'
import { findVolumes } from './volumes/lost-volumes.ts'

type LocalityView = Pick<ClusterView, 'state' | 'slots'>

const PLACE_ANEW =
  'undo that change; or to place it from scratch, take the whole project down, which stops it, and run up again'

/** The key in `dataUsedAt` for a replica's bind mounts. */
const bindMountKey = (replicaKey: string): string => `${replicaKey}/folder`

/** The services that have had a writable bind mount on that host, also those that are gone. */
export const listFolderUsers = ({ dataUsedAt }: Pick<HostRecord, 'dataUsedAt'>): string[] =>
  Object.keys(dataUsedAt)
    .flatMap((key) => /^(.+)\/folder$/.exec(key)?.[1] ?? [])
    .map(replicaService)

/** For each existing part of a replica's data, the hosts that have it. */
export const locateData = (slot: Slot, view: LocalityView): string[][] => {
  const { has_data, has_folder } = slot.service.spec.placement
  const volumes = replicaVolumes(slot.service.spec, slot.number)
  if (!has_data || slot.globalHost !== undefined) return []
  // What a host knows of the replica from before a handover is out of date.
  const holders = listHolders(view.state, slot)
  const recorded = findVolumes(view.state, slot.key, slot.service.spec).flatMap(
    ({ name, host, anonymous }) => (anonymous ? (findHolder(view.state, name) ?? host) : []),
  )
  return [
    ...holders.map((holder) => [holder]),
    ...volumes.map((volume) => locateVolume(volume, view)),
    findLastUsers(
      view.state,
      slot.key,
      (host, id) =>
        recorded.includes(id) ||
        ((holders.length === 0 || has_folder) && hasReplicaData(host, slot)),
    ),
  ].filter((hosts) => hosts.length > 0)
}

/**
 * A volume is where the replicas that use it are, or else where it was used last. That holds even if
 * it is gone from there, so that no other host provides an empty or an older one.
 */
export const locateVolume = (volume: string, { state, slots }: LocalityView): string[] => {
  const holder = findHolder(state, volume)
  if (holder !== undefined) return [holder]
  const users = slots.flatMap(({ service, number, globalHost, owner, target }) =>
    !globalHost && replicaVolumes(service.spec, number).includes(volume)
      ? (owner?.host ?? target?.host ?? [])
      : [],
  )
  if (users.length > 0) return [...new Set(users)]
  const recorded = findLastUsers(state, volume, (_, id) => state.volumes.has(volumeKey(id, volume)))
  return recorded.length > 0
    ? recorded
    : findLastUsers(state, volume, ({ data }) => data.includes(volume))
}

const hasReplicaData = ({ data, claims, dataUsedAt }: HostRecord, { key, service }: Slot) => {
  const { has_folder, constraints } = service.spec.placement
  // Serfnode cannot see that a directory was moved, so the Compose file must name the new host.
  const namesHost = constraints.some(({ key, is }) => key === 'node.hostname' && is)
  return (
    data.includes(key) ||
    claims[key]?.report !== undefined ||
    (has_folder && !namesHost && dataUsedAt[bindMountKey(key)] !== undefined)
  )
}

/** Among the hosts that have the data, the one that used it last, or all if none has used it. */
const findLastUsers = (
  state: ClusterState,
  dataKey: string,
  hasData: (host: HostRecord, id: string) => boolean,
): string[] => {
  const usedAt = (host: HostRecord): number => host.dataUsedAt[dataKey] ?? 0
  const hosts = [...state.hosts].filter(([id, host]) => hasData(host, id))
  const latest = Math.max(...hosts.map(([, host]) => usedAt(host)))
  return hosts.flatMap(([id, host]) => (usedAt(host) === latest ? id : []))
}

/** Marks this host as the last user of the data of the replicas that it has just activated. */
export const recordDataUse = (
  dataUsedAt: HostRecord['dataUsedAt'],
  activated: readonly Slot[],
  state: ClusterState,
  clock: number,
): HostRecord['dataUsedAt'] => {
  const dataKeys = activated.flatMap(({ key, number, service }) => {
    const { has_data, has_folder } = service.spec.placement
    const volumes = replicaVolumes(service.spec, number)
    return has_data ? [key, ...volumes, ...(has_folder ? [bindMountKey(key)] : [])] : []
  })
  const nextTime = (dataKey: string): number =>
    Math.max(clock, ...[...state.hosts.values()].map((host) => (host.dataUsedAt[dataKey] ?? 0) + 1))
  return { ...dataUsedAt, ...Object.fromEntries(dataKeys.map((key) => [key, nextTime(key)])) }
}

/** An update can give a folder to a replica that is active already. */
export const recordNewFolders = (
  dataUsedAt: HostRecord['dataUsedAt'],
  claims: HostRecord['claims'],
  slots: readonly Slot[],
  clock: number,
): HostRecord['dataUsedAt'] => {
  const marks = slots
    .filter(
      ({ key, service: { spec } }) =>
        spec.placement.has_folder && claims[key]?.report?.version === spec.version,
    )
    .map(({ key }) => [bindMountKey(key), clock])
  return { ...Object.fromEntries(marks), ...dataUsedAt }
}

/** Why updating a service to `next` would give one of its replicas an empty volume or directory. */
export const checkDataLoss = (
  serviceKey: string,
  next: ServiceVersion,
  view: LocalityView,
): Advice | undefined => {
  const { state, slots } = view
  const current = state.services.get(serviceKey)?.spec
  const { has_data, is_global, volumes } = next.spec.placement
  if (!current || !has_data || is_global || state.hosts.size === 1) return undefined

  const hosts = slots.flatMap((slot) => (slot.serviceKey === serviceKey && slot.owner?.host) || [])
  const addedVolumes = volumes.filter((volume) => !current.placement.volumes.includes(volume))
  const addsResource = hostBoundResources(next.spec).some(
    (resource) => !hostBoundResources(current).includes(resource),
  )
  const hasMoved = slots.some(
    (slot) => slot.serviceKey === serviceKey && listHolders(state, slot).length > 0,
  )
  const newVolumeHost = hasMoved || checkConstraints(next, next.home, state) ? hosts[0] : next.home
  const findHosts = (volume: string): (string | undefined)[] => {
    const locations = locateVolume(volume, view)
    return locations.length > 0 ? locations : [newVolumeHost]
  }
  for (const hostId of hosts) {
    const missing = addedVolumes.find((volume) => !findHosts(volume).includes(hostId))
    const unfit =
      missing === undefined
        ? addsResource && checkConstraints(next, hostId, state)
        : `does not have the volume ${missing}`
    if (!unfit) continue
    const text = `${serviceKey} runs on ${hostName(state, hostId)}, which ${unfit}`
    // After a `down`, its data would still be on that host, and the added volume on another.
    const [target] = missing !== undefined && current.placement.has_data ? findHosts(missing) : []
    if (target === undefined) return { text: `${text}; ${PLACE_ANEW}` }
    const command = `serfnode move ${serviceKey} ${shellQuote(hostName(state, target))}`
    return { text, steps: [{ text: 'undo that change, or first move its other data', command }] }
  }
  return undefined
}
