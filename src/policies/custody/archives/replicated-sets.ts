// A replicated volume is a set of its own, and is read once, through a mount. Pure.

import { splitServiceKey } from '../../../lib/replica-key.ts'
import { isUpToDate, type Slot } from '../../../scheduler/slots.ts'
import { type ClusterView, isWorking } from '../../../scheduler/view.ts'
import {
  mountedVolume,
  parseReplicaCopy,
  volumeOfMountedPath,
} from '../../../spec/service/replicated-volumes.ts'
import type { UnsavedData, VolumeSet } from '../../../spec/service/volume-sets.ts'

const listMounts = (view: ClusterView, volume: string | undefined): Slot[] =>
  view.slots.filter(({ service }) => volume !== undefined && mountedVolume(service.spec) === volume)

export const listReplicatedSets = (
  view: ClusterView,
): { sets: VolumeSet[]; gaps: UnsavedData[] } => {
  const { state, self } = view
  const keepers = new Map(
    [...state.volumes.values()].flatMap(({ name, service }) => {
      const { volume } = parseReplicaCopy(name) ?? {}
      return volume ? [[volume, service] as const] : []
    }),
  )
  const [sets, gaps]: [VolumeSet[], UnsavedData[]] = [[], []]
  for (const [name, keeper] of [...keepers].sort()) {
    const users = [...state.services].filter(([, { spec }]) =>
      spec.replicated?.some(({ volume }) => volume === name),
    )
    const services = users.map(([key]) => key).sort()
    const hosts = listMounts(view, name).flatMap((slot) =>
      slot.owner && isUpToDate(slot) && isWorking(view, slot.owner.host) ? slot.owner.host : [],
    )
    const host = hosts.includes(self) ? self : hosts[0]
    if (host === undefined || services[0] === undefined) {
      const what = `the replicated volume ${name}, which no running service has mounted`
      gaps.push(
        ...(services.length > 0 ? services : [keeper]).map((service) => ({ service, name, what })),
      )
      continue
    }
    sets.push({
      services,
      images: [...new Set(users.map(([, { spec }]) => spec.image))],
      host,
      constraints: [],
      is_pinned: false,
      volumes: [{ name, service: services[0] }],
      replicated: splitServiceKey(keeper)[1].replace(/-copy$/, ''),
    })
  }
  return { sets, gaps }
}

/** Writers on several hosts cannot be held still, and none of them can be a database. */
export const isSharedPath = (view: ClusterView, path: string): boolean =>
  listMounts(view, volumeOfMountedPath(path)).some(({ globalHost }) => globalHost !== undefined)
