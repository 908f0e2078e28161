// A user's edits of the records of volumes: the ways out when one is gone or out of date.
import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import { forgetConversion } from '../custody/conversions.ts'
import { listUsers, listVolumesOn } from '../custody/data-unit.ts'
import { volumeNames } from '../custody/records.ts'
import { putRecord } from '../records/define-record.ts'
import { volumeCodec } from '../records/kinds.ts'
import { type VolumeRecord, volumeKey } from '../state.ts'
import type { ClusterView } from '../view.ts'

/** The next container gets an empty volume if it is gone. One that is mounted is recorded again. */
export const forgetVolumes = (
  table: Table,
  { state }: ClusterView,
  isSelected: (volume: VolumeRecord) => boolean,
): void => {
  for (const [key, volume] of state.volumes) {
    if (!isSelected(volume)) continue
    putRecord(table, volumeCodec, key, undefined)
    const namesakes = [...state.volumes.values()].filter(({ name }) => name === volume.name)
    if (namesakes.every(isSelected)) forgetConversion(table, state, volume.name)
  }
}

/** The volumes of a project that were gone and exist again. */
export const findRestoredVolumes = ({ state }: ClusterView, project: string): VolumeRecord[] => {
  const isOfProject = (serviceKey: string): boolean => projectOfKey(serviceKey) === project
  const named = [...state.services].flatMap(([serviceKey, { spec }]) =>
    isOfProject(serviceKey) ? spec.placement.volumes : [],
  )
  return [...state.volumes.values()].filter(
    (volume) =>
      volume.state === 'restored' &&
      !volume.isRewound &&
      (isOfProject(volume.service) || named.includes(volume.name)),
  )
}

/** With `up`, a user says that their data is complete. */
export const acceptRestoredVolumes = (table: Table, view: ClusterView, project: string): void =>
  takeIntoUse(table, findRestoredVolumes(view, project))

/** Prefers this host's volume, with the rest of its set, to a newer copy. Returns whether it had one. */
export const acceptRewoundVolumes = (
  table: Table,
  { self, state }: ClusterView,
  name: string,
): boolean => {
  if (!state.volumes.get(volumeKey(self, name))?.isRewound) return false
  const names = volumeNames(listVolumesOn(state, listUsers(state, [{ name }]), self))
  const set = [name, ...names].flatMap((each) => state.volumes.get(volumeKey(self, each)) ?? [])
  takeIntoUse(
    table,
    set.filter(({ isRewound }) => isRewound),
  )
  return true
}

const takeIntoUse = (table: Table, volumes: readonly VolumeRecord[]): void => {
  for (const { isRewound: _, ...volume } of volumes)
    putRecord(table, volumeCodec, volumeKey(volume.host, volume.name), { ...volume, state: 'used' })
}
