// The volumes of services and their copies, on all hosts.

import { isHostReachable } from '../../connect/engine/host-engines.ts'
import type { DockerVolume } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { LABEL } from '../../runtime/labels.ts'
import { isPlainVolume, runAmongVolumes } from '../../runtime/volumes/copies/copy-volumes.ts'
import { parseReplicaCopy } from '../../spec/service/replicated-volumes.ts'
import { type CopyRole, parseCopyName } from '../../spec/service/volume-copies.ts'
import { listCopies, listCopyNames } from '../../views/diagnosis/copy-notes.ts'
import { nameOfHost, shortVolumeName } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import { findHostView, type HostAccess, openHostAccess, type VolumeCluster } from './host-access.ts'

export type ListedVolume = {
  name: string
  /** The name of its host. */
  host: string
  host_id: string
  /** `outdated`: a standby copy that is no longer renewed. */
  state: 'used' | 'unused' | 'lost' | 'restored' | 'outdated' | CopyRole
  service?: string | undefined
  /** On disk. Absent if its host does not answer, or it is no plain volume. */
  bytes?: number | undefined
  /** The length of its files, which is more than `bytes` if they are sparse. */
  file_bytes?: number | undefined
  /** For a copy: the volume that it is a copy of. */
  copy_of?: string | undefined
  /** For a complete copy: when it was copied or replaced, if that is known. */
  taken?: string | undefined
  copies: readonly { host: string; taken: string }[]
  /** For one of the copies of a replicated volume. `progress` says why it is not whole. */
  replicated?:
    | { volume: string; is_whole: boolean; whole_copies: number; progress?: string | undefined }
    | undefined
}

/** What the records know is listed even if its host does not answer. */
export const listClusterVolumes = async (
  cluster: VolumeCluster,
  { withSizes = false } = {},
): Promise<ListedVolume[]> => {
  const { placement } = cluster
  const perHost = placement.hosts.map(async (host) => {
    const known = listKnownNames(placement, host.id)
    const access = isHostReachable(host) ? await openHostAccess(cluster, host.id) : undefined
    const found = ((await access?.docker.listVolumes()) ?? []).filter(
      ({ Name, Labels }) => known.includes(Name) || parseCopyName(Name) || Labels[LABEL.handover],
    )
    const sizes =
      access && withSizes ? await measureVolumes(access, found.filter(isPlainVolume)) : undefined
    const names = new Set([...known, ...found.map(({ Name }) => Name)])
    return [...names].map((name) => ({
      ...describeVolume(placement, host.id, name),
      bytes: sizes?.onDisk.get(name),
      file_bytes: sizes?.ofFiles.get(name),
    }))
  })
  return (await Promise.all(perHost))
    .flat()
    .sort((a, b) => a.name.localeCompare(b.name) || a.host.localeCompare(b.host))
}

const listKnownNames = (placement: PlacementView, hostId: string): string[] => {
  const { volumes = [], custody: { handovers = [] } = {} } = placement
  return [
    ...[...volumes, ...handovers.flatMap(({ kept }) => kept)].flatMap(({ host, name }) =>
      host === hostId ? name : [],
    ),
    ...listCopies(placement).flatMap((copy) => (copy.to === hostId ? listCopyNames(copy) : [])),
  ]
}

const describeVolume = (placement: PlacementView, hostId: string, name: string): ListedVolume => {
  const { volumes = [], custody: { standbys = [], handovers = [] } = {} } = placement
  const copy = parseCopyName(name)
  const records = volumes.filter((each) => each.name === (copy?.volume ?? name))
  const isSuperseded = handovers.some(
    ({ kept, installed }) =>
      installed && kept.some((each) => each.host === hostId && each.name === name),
  )
  const isOutdated = copy?.role === 'standby' && !standbys.some(({ id }) => id === copy.id)
  const state = copy?.role ?? records.find(({ host }) => host === hostId)?.state ?? 'unused'
  return {
    name,
    host: nameOfHost(placement, hostId),
    host_id: hostId,
    state: isSuperseded ? 'superseded' : isOutdated ? 'outdated' : state,
    service: records[0] && `${records[0].project}/${records[0].service}`,
    copy_of: copy?.volume,
    replicated: describeReplication(placement, hostId, name),
    taken: listCopies(placement).find(
      (each) => each.to === hostId && listCopyNames(each).includes(name),
    )?.taken,
    copies: standbys.flatMap((each) =>
      each.copy && each.from === hostId && each.volumes.includes(name)
        ? { host: nameOfHost(placement, each.to), taken: each.copy.taken }
        : [],
    ),
  }
}

const describeReplication = (
  { replicas }: PlacementView,
  hostId: string,
  name: string,
): ListedVolume['replicated'] => {
  const { volume, number } = parseReplicaCopy(name) ?? {}
  const keepers = replicas.filter(({ copy_of }) => copy_of && copy_of === volume)
  const own = keepers.find((each) => each.number === number && each.host === hostId)
  if (!volume || !own) return undefined
  const whole_copies = keepers.filter(({ ready }) => ready).length
  return { volume, is_whole: own.ready, whole_copies, progress: own.status?.health?.output }
}

const measureVolumes = async (
  access: HostAccess,
  volumes: readonly DockerVolume[],
): Promise<Record<'onDisk' | 'ofFiles', Map<string, number>>> => {
  const request = {
    script: embedScript('./measure-folders.sh', import.meta.url),
    args: volumes.map(({ Name }) => Name),
    isReadOnly: true,
  }
  const listing = volumes[0] ? await runAmongVolumes(access, volumes[0], request) : ''
  const [onDisk = '', ofFiles = ''] = listing.split(/^\n/m)
  return { onDisk: parseSizes(onDisk), ofFiles: parseSizes(ofFiles) }
}

const parseSizes = (listing: string): Map<string, number> =>
  new Map(
    [...listing.matchAll(/^(\d+)\t(.+)$/gm)].map(([, bytes, name = '']) => [name, Number(bytes)]),
  )

/** Those that a user means by this name. Without a host, that is the current data if there is any. */
export const matchVolumes = (
  { placement }: VolumeCluster,
  all: readonly ListedVolume[],
  name: string,
  host?: string,
): ListedVolume[] => {
  const hostId = host === undefined ? undefined : findHostView(placement, host).id
  const named = all.filter(
    (each) =>
      [each.name, shortVolumeName(each.name)].includes(name) &&
      each.host_id === (hostId ?? each.host_id),
  )
  const current = named.filter(({ state }) => state !== 'superseded' && state !== 'unused')
  return current.length > 0 ? current : named
}

/** Throws CommandError unless exactly one volume matches. */
export const requireVolume = async (
  cluster: VolumeCluster,
  name: string,
  host?: string,
): Promise<ListedVolume> => {
  const matches = matchVolumes(cluster, await listClusterVolumes(cluster), name, host)
  const [first, second] = matches
  if (!first)
    throw new CommandError('not-found', `there is no volume ${name}${host ? ` on ${host}` : ''}`, {
      hint: [{ text: 'to list them', command: 'serfnode volume ls' }],
    })
  if (!second) return first
  throw new CommandError(
    'usage',
    `${name} exists on ${matches.map((each) => each.host).join(' and ')}`,
    { hint: `choose one: --on ${first.host}` },
  )
}
