// Tracks the load of each host, and ranks the hosts that have passed the filters.
import { quickHash } from '../lib/hash.ts'
import type { HostLoad } from './filters.ts'
import type { Slot } from './slots.ts'

export type HostLoads = ReturnType<typeof computeLoads>

/** Counts the replicas that stay where they are. Callers add those that they place. */
export const computeLoads = (slots: readonly Slot[]) => {
  const loads = new Map<string, HostLoad>()
  const get = (hostId: string): HostLoad => {
    const load = loads.get(hostId) ?? { replicas: 0, memory: 0, cpus: 0, byService: new Map() }
    loads.set(hostId, load)
    return load
  }
  const change = (hostId: string, { serviceKey, service }: Slot, count: number): void => {
    const load = get(hostId)
    load.replicas += count
    load.memory += count * service.spec.placement.memory
    load.cpus += count * service.spec.placement.cpus
    load.byService.set(serviceKey, (load.byService.get(serviceKey) ?? 0) + count)
  }
  for (const slot of slots) {
    if (slot.owner && slot.owner.eviction === undefined) change(slot.owner.host, slot, 1)
  }
  return {
    get,
    add: (hostId: string, slot: Slot): void => change(hostId, slot, 1),
    remove: (hostId: string, slot: Slot): void => change(hostId, slot, -1),
  }
}

/** Lower is better in every field. */
export type HostScore = {
  hostId: string
  isLowOnDisk?: boolean
  /** Only for a failover. */
  lacksImage?: boolean
  serviceReplicas: number
  totalReplicas: number
  /** A hash of replica and host: arbitrary, but the same on every host. */
  tieBreak: number
}

export const scoreHost = (hostId: string, slot: Slot, loads: HostLoads): HostScore => {
  const { byService, replicas } = loads.get(hostId)
  return {
    hostId,
    serviceReplicas: byService.get(slot.serviceKey) ?? 0,
    totalReplicas: replicas,
    tieBreak: quickHash(`${slot.key} ${hostId}`),
  }
}

/** Spreads the service first, then evens out the hosts. */
export const bySpread = (a: HostScore, b: HostScore): number =>
  a.serviceReplicas - b.serviceReplicas || a.totalReplicas - b.totalReplicas

/** Best host first. */
export const rankHostsForSlot = (
  hostIds: readonly string[],
  slot: Slot,
  loads: HostLoads,
  drawbacksOf: (hostId: string) => Required<Pick<HostScore, 'isLowOnDisk' | 'lacksImage'>>,
): HostScore[] =>
  hostIds
    .map((hostId) => ({ ...scoreHost(hostId, slot, loads), ...drawbacksOf(hostId) }))
    .sort(
      (a, b) =>
        Number(a.isLowOnDisk) - Number(b.isLowOnDisk) ||
        Number(a.lacksImage) - Number(b.lacksImage) ||
        bySpread(a, b) ||
        a.tieBreak - b.tieBreak,
    )

/** Names the criterion by which `best` beat `runnerUp`. */
export const explainRanking = (best: HostScore, runnerUp: HostScore): string => {
  if (runnerUp.isLowOnDisk && !best.isLowOnDisk) return 'the other hosts are low on disk space'
  if (runnerUp.lacksImage && !best.lacksImage) return 'it has the image'
  if (best.serviceReplicas < runnerUp.serviceReplicas) return 'fewest replicas of this service'
  if (best.totalReplicas < runnerUp.totalReplicas) return 'fewest replicas in all'
  return 'tie-break among equal hosts'
}
