import { checkConstraints } from './filters.ts'
import type { Slot } from './slots.ts'
import { type ClusterState, type HostRecord, hostName, type ServiceRecord } from './state.ts'
import type { ClusterView } from './view.ts'

type Known = Pick<ClusterView, 'work' | 'slots'>

const folderOf = (replica: string): string => `${replica}/folder`

/** Of the hosts that have some data, the one that used it last; all of them if none ever did. */
const lastUsers = (
  work: ClusterState,
  datum: string,
  has: (host: HostRecord) => boolean,
): string[] => {
  const all = [...work.hosts].filter(([, host]) => has(host))
  const last = Math.max(...all.map(([, { used }]) => used[datum] ?? 0))
  return all.flatMap(([id, { used }]) => ((used[datum] ?? 0) === last ? id : []))
}

const withVolume = (volume: string, { work, slots }: Known): string[] => {
  const users = slots.flatMap(({ service, only, owner, next }) =>
    !only && service.spec.placement.volumes.includes(volume)
      ? (owner?.host ?? next?.host ?? [])
      : [],
  )
  return users.length > 0
    ? [...new Set(users)]
    : lastUsers(work, volume, ({ data }) => data.includes(volume))
}

/** For each part of a replica's data that exists, the hosts that have it. */
export const locateData = ({ key, service, only }: Slot, known: Known): string[][] => {
  const { volumes, has_data, has_folder, constraints } = service.spec.placement
  if (!has_data || only !== undefined) return []
  // Nobody sees that a folder was moved, so the file has to name its new host.
  const isNamed = constraints.some((one) => one.key === 'node.hostname' && one.is)
  const hasOwn = ({ data, claims, used }: HostRecord): boolean =>
    data.includes(key) ||
    claims[key]?.copy !== undefined ||
    (has_folder && !isNamed && used[folderOf(key)] !== undefined)
  return [
    ...volumes.map((one) => withVolume(one, known)),
    lastUsers(known.work, key, hasOwn),
  ].filter((hosts) => hosts.length > 0)
}

/** What a host has used, after it has begun to hold these replicas. */
export const recordDataUse = (
  used: HostRecord['used'],
  begun: readonly Slot[],
  work: ClusterState,
  clock: number,
): HostRecord['used'] => {
  const data = begun.flatMap(({ key, service: { spec } }) =>
    spec.placement.has_data
      ? [key, ...spec.placement.volumes, ...(spec.placement.has_folder ? [folderOf(key)] : [])]
      : [],
  )
  const stampOf = (datum: string): number =>
    Math.max(clock, ...[...work.hosts.values()].map((host) => (host.used[datum] ?? 0) + 1))
  return { ...used, ...Object.fromEntries(data.map((datum) => [datum, stampOf(datum)])) }
}

/** Why the replicas of a service would get an empty volume or folder by this change; undefined: they would not. */
export const checkDataLoss = (
  name: string,
  next: Pick<ServiceRecord, 'spec' | 'home'>,
  known: Known,
): string | undefined => {
  const { work, slots } = known
  const before = work.services.get(name)?.spec.placement
  const { has_data, is_global, volumes, of_home } = next.spec.placement
  if (!before || !has_data || is_global || work.hosts.size === 1) return undefined
  const hosts = slots.flatMap((one) => (one.name === name && one.owner?.host) || [])
  const lacks = (id: string): string | undefined => {
    const volume = volumes.find((one) => {
      const there = withVolume(one, known)
      const first = checkConstraints(next, next.home, work) ? hosts[0] : next.home
      return (
        !before.volumes.includes(one) && (there.length > 0 ? !there.includes(id) : id !== first)
      )
    })
    if (volume !== undefined) return `does not have the volume ${volume}`
    return of_home.some((one) => !before.of_home.includes(one))
      ? checkConstraints(next, id, work)
      : undefined
  }
  const wrong = hosts.find(lacks)
  return wrong && `${name} runs on ${hostName(work, wrong)}, which ${lacks(wrong)}`
}
