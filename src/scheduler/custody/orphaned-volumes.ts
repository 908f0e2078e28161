// A volume outlives the removal of its host: its record stays as a lost one, and keeps the services
// from starting empty until a user promotes a copy, restores a backup or forgets the volume.

import { toReplicaKey } from '../../lib/replica-key.ts'
import type { ClusterState, VolumeRecord } from '../state.ts'
import { canRefill } from '../volumes/member-volumes.ts'
import { findHolder, findOpenHandover } from './handovers.ts'
import { listCompleteCopies } from './stored-copies.ts'

/** Whether its record is to stay when its host is removed. */
export const outlivesHost = (state: ClusterState, volume: VolumeRecord): boolean =>
  hasCopyElsewhere(state, volume) ? !isReplaced(state, volume) : !isDispensable(state, volume)

/** A member fills again from the others, and a global service has a volume of its own on each host. */
const isDispensable = (state: ClusterState, volume: VolumeRecord): boolean =>
  canRefill(state, volume.name) ||
  isReplaced(state, volume) ||
  (state.services.get(volume.service)?.spec.placement.is_global ??
    listNamesakes(state, volume).length > 0)

/** It has outlived its host, and nothing has taken its place or is about to. */
export const isOrphaned = (state: ClusterState, volume: VolumeRecord): boolean =>
  hasOutlivedHost(state, volume) &&
  findHolder(state, volume.name) === undefined &&
  !isReplaced(state, volume)

export const hasOutlivedHost = (
  { hosts, hostSpecs }: ClusterState,
  volume: VolumeRecord,
): boolean =>
  volume.state === 'lost' &&
  !hosts.has(volume.host) &&
  hostSpecs.get(volume.host)?.forgottenUntil !== undefined

/** Another host has current data under its name. */
export const isReplaced = (state: ClusterState, volume: VolumeRecord): boolean =>
  listNamesakes(state, volume).some(
    (other) =>
      !findOpenHandover(state, other.name, other.host) &&
      (other.state !== 'unused' || other.host === findHolder(state, other.name)),
  )

const listNamesakes = (state: ClusterState, { name, host }: VolumeRecord): VolumeRecord[] =>
  [...state.volumes.values()].filter(
    (other) => other.name === name && other.host !== host && state.hosts.has(other.host),
  )

/** A former host that is away makes its volume a superseded one when it returns. */
const hasCopyElsewhere = (state: ClusterState, volume: VolumeRecord): boolean =>
  listCompleteCopies(state, volume.name).some(({ to }) => to !== volume.host) ||
  listNamesakes(state, volume).some(({ name, host }) => findOpenHandover(state, name, host))

/**
 * For the volume of a removed host: the id of a host that has one of the same name, such as the same
 * machine with a new id. Nothing tells how old that data is, so only a user may prefer it to a copy.
 */
export const findSubstituteHost = (
  { hosts }: ClusterState,
  { name, host, service, anonymous }: VolumeRecord,
): string | undefined => {
  if (hosts.has(host)) return undefined
  const dataKey = anonymous ? toReplicaKey(service, anonymous.number) : name
  return [...hosts].find(([, { data }]) => data.includes(dataKey))?.[0]
}
