// The standby copies and superseded volumes that the hosts have, and whose data each could replace.

import { memoizeByKey } from '../../lib/memoize.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import { type ClusterState, volumeKey } from '../state.ts'
import { canRefill } from '../volumes/member-volumes.ts'
import { listUsers, listVolumesOn } from './data-unit.ts'
import { findHandover, findHolder, findOpenHandover, isDoneOn } from './handovers.ts'
import { type DataVolume, volumeNames } from './records.ts'
import { listCurrentSeries } from './standby-series.ts'

/** The volumes `NAME.ROLE-ID` of one host that belong to the same services. */
export type StoredCopy = {
  /** That of its series, or of the handover that has set it aside. */
  id: string
  role: 'standby' | 'superseded'
  /** The host that has it. */
  to: string
  /** The host that has the current data, or had it until it was removed. */
  from: string
  volumes: readonly DataVolume[]
  /** Empty if none is deployed. */
  services: readonly string[]
  /** When it was copied or replaced. Absent if that is not known. */
  takenAt?: number | undefined
  /** As in `StandbyCopy`: nothing was written after it. */
  isFinal?: boolean | undefined
  /** A volume of those services that it lacks. */
  lacks?: string | undefined
}

type CopyPlace = Pick<StoredCopy, 'id' | 'role' | 'to'>

/** Undefined if the copy has no data yet. */
type CopyTime = Pick<StoredCopy, 'takenAt' | 'isFinal'> | undefined

/** The newest comes first. */
export const listStoredCopies = memoizeByKey((state: ClusterState): StoredCopy[] => {
  const copies = new Map<string, StoredCopy>()
  for (const { name, ...place } of listCopyVolumes(state)) {
    const time = (place.role === 'standby' ? findCopyTime : findReplacementTime)(state, place)
    // A member that returned with old data would have forgotten what it has promised to the others.
    if (!time || canRefill(state, name)) continue
    const { volume = { name }, host: from = place.to } = findOriginal(state, name) ?? {}
    const services = listUsers(state, [volume])
    const key = `${[place.to, place.id, from, services]}`
    const volumes = [...(copies.get(key)?.volumes ?? []), volume]
    copies.set(key, { ...place, ...time, from, services, volumes })
  }
  return [...copies.values()]
    .map((copy) => ({ ...copy, lacks: findMissingVolume(state, copy) }))
    .sort((a, b) => (b.takenAt ?? 0) - (a.takenAt ?? 0))
})

/** Those that have this volume, and all others that its services need. */
export const listCompleteCopies = (state: ClusterState, name: string): StoredCopy[] =>
  listStoredCopies(state).filter(
    ({ volumes, lacks }) => !lacks && volumeNames(volumes).includes(name),
  )

/** `name` is that of the original. */
export const listCopyVolumes = ({ hosts }: ClusterState): (CopyPlace & { name: string })[] =>
  [...hosts].flatMap(([to, { data }]) =>
    data.flatMap((each) => {
      const copy = parseCopyName(each)
      return copy?.role === 'standby' || copy?.role === 'superseded'
        ? { id: copy.id, role: copy.role, to, name: copy.volume }
        : []
    }),
  )

const findCopyTime = (state: ClusterState, { id, to }: CopyPlace): CopyTime => {
  const series = listCurrentSeries(state).find((each) => each.id === id)
  if (series) return series.copy && { takenAt: series.copy.takenAt, isFinal: series.copy.isFinal }
  const takenAt = state.custody.hosts.get(to)?.outdated?.[id]
  return takenAt === 0 ? undefined : { takenAt }
}

/** Any host but the one that had the current data has set aside something of unknown age. */
const findReplacementTime = (state: ClusterState, { id, to }: CopyPlace): CopyTime => {
  const handover = state.custody.handovers.find((each) => each.id === id)
  if (handover && !isDoneOn(state, handover, to)) return undefined
  return handover?.from === to ? { takenAt: handover.at } : {}
}

/** The volume of that name which counts, and its host. */
const findOriginal = (
  state: ClusterState,
  name: string,
): { volume: DataVolume | undefined; host: string } | undefined => {
  const holder = findHolder(state, name)
  if (holder !== undefined && !state.volumes.has(volumeKey(holder, name))) {
    const volume = findHandover(state, name)?.volumes.find((each) => each.name === name)
    return { volume, host: holder }
  }
  const records = [...state.volumes.values()].filter(
    (each) =>
      each.name === name &&
      (holder === undefined ? !findOpenHandover(state, name, each.host) : each.host === holder),
  )
  const record =
    records.find((each) => each.state === 'used' && state.hosts.has(each.host)) ??
    records.find((each) => each.state !== 'unused') ??
    records[0]
  if (!record) return undefined
  const { host, service, anonymous } = record
  return { host, volume: { name, service, anonymous } }
}

const findMissingVolume = (
  state: ClusterState,
  { from, services, volumes }: StoredCopy,
): string | undefined => {
  const arriving = volumes.flatMap(({ name }) => findOpenHandover(state, name, from)?.volumes ?? [])
  return volumeNames([...listVolumesOn(state, services, from), ...arriving]).find(
    (name) => !volumeNames(volumes).includes(name),
  )
}
