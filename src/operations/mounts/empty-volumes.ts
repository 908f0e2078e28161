// Finds the services that would get an empty volume in place of data, also after a `down`.

import { uniq } from 'es-toolkit'
import type { DockerVolume } from '../../drivers/docker/api/volumes.ts'
import { replicaKeyOfId, replicaService, toServiceKey } from '../../lib/replica-key.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { nameInFile as withoutMember } from '../../spec/service/members.ts'
import { keptVolume, parseReplicaCopy } from '../../spec/service/replicated-volumes.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import {
  compareMounts,
  isData,
  listNextMounts,
  type MountChange,
  type MountHolder,
  type NextService,
} from './compare-mounts.ts'
import type { MountDeps } from './mount-deps.ts'
import { isNewVolume, type MountSource, withInherited } from './mount-sources.ts'
import { scanHost } from './observe-holders.ts'

type Services = Readonly<Record<string, NextService>>

/** By the id of each host that has answered. */
type VolumeLists = ReadonlyMap<string, readonly DockerVolume[]>

/** The copies of a replicated volume stand for that volume. */
const nameInFile = (name: string): string => parseReplicaCopy(name)?.volume ?? withoutMember(name)

/** Without the subpath. */
const volumeOf = ({ name }: MountSource): string => name.split('/')[0] ?? ''

export const findEmptySwaps = async (
  project: LoadedProject,
  services: Services,
  { holders, changes }: { holders: readonly MountHolder[]; changes: readonly MountChange[] },
  deps: MountDeps,
): Promise<MountChange[]> => {
  const recorded = (deps.cluster.volumes ?? []).map(({ name }) => nameInFile(name))
  const idle = Object.entries(services).filter(
    ([name, { spec }]) =>
      !keptVolume(spec) &&
      !holders.some(({ service, isPartial }) => service === name && !isPartial) &&
      ([
        ...(spec.members ?? spec.placement).volumes,
        ...(spec.replicated ?? []).map(({ volume }) => volume),
      ].some((volume) => !recorded.includes(volume)) ||
        listDropped(project, name, deps).length > 0),
  )
  const direct = changes.filter(involvesVolume)
  if (idle.length + direct.length === 0) return []
  const lists = await Promise.allSettled(
    deps.engines.map(
      async ({ hostId = '', docker }) => [hostId, await docker.listVolumes()] as const,
    ),
  )
  const volumes = new Map(
    lists.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : [])),
  )
  const candidates = [
    ...direct,
    ...idle.flatMap(([name, next]) => listIdleChanges(project, name, next, volumes, deps)),
  ].filter(({ to }) => to && !hasOwnStorage(project, to))
  const verdicts = await Promise.all(candidates.map((each) => losesContent(each, volumes, deps)))
  const losses = candidates.filter((_, index) => verdicts[index])
  return [...new Map(losses.map((each) => [`${each.service} ${each.from?.name}`, each])).values()]
}

const involvesVolume = ({ from, to, held }: MountChange): boolean =>
  from !== undefined &&
  to !== undefined &&
  !held &&
  !from.isReadOnly &&
  isData(to) &&
  [from.type, to.type].includes('volume') &&
  (from.type !== to.type || volumeOf(from) !== volumeOf(to))

/** A share or a plugin may have content that no host has seen. */
const hasOwnStorage = ({ volumes = {} }: LoadedProject, mount: MountSource): boolean =>
  Object.values(volumes).some(
    ({ name, driver = 'local', driver_opts }) =>
      name === volumeOf(mount) && (driver !== 'local' || driver_opts),
  )

const isMounted = (project: LoadedProject, volume: string): boolean =>
  Object.values({ ...project.source.inactiveServices, ...project.services })
    .flatMap(({ volumes = [] }) => volumes)
    .map(({ source = '' }) => project.volumes?.[source]?.name ?? `${project.name}_${source}`)
    .includes(nameInFile(volume))

/** The records of the named volumes that a service had, and that the file no longer mounts. */
const listDropped = (project: LoadedProject, service: string, { cluster }: MountDeps) =>
  (cluster.volumes ?? []).filter(
    (each) =>
      each.project === project.name &&
      each.service === service &&
      !each.number &&
      !isMounted(project, each.name),
  )

/**
 * Without a container, only an anonymous volume knows where it was mounted. So a named one that the service had
 * counts for any mount that may be new. One of an unknown service counts only for a new named volume.
 */
const listIdleChanges = (
  project: LoadedProject,
  service: string,
  next: NextService,
  volumes: VolumeLists,
  deps: MountDeps,
): MountChange[] => {
  const { hosts, volumes: records = [] } = deps.cluster
  const existing = [
    ...[...volumes.values()].flat().map(({ Name }) => Name),
    ...records.map(({ name }) => name),
  ].map(nameInFile)
  const dropped = listDropped(project, service, deps)
  return uniq([...volumes.keys(), ...dropped.map(({ host }) => host)]).flatMap((hostId) => {
    const host =
      hosts.find(({ id }) => id === hostId)?.name ?? (hostId ? 'a removed host' : 'this host')
    const listed = volumes.get(hostId) ?? []
    const mounts = findLeftoverVolumes(listed)
      .filter(
        ({ child = '' }) =>
          replicaService(replicaKeyOfId(child)) === toServiceKey(project.name, service),
      )
      .map(({ name, target, byImage }): MountSource => ({ type: 'volume', name, target, byImage }))
    const place = { service, hostId, host }
    const holder = { ...place, mounts, isPartial: true }
    const fresh = withInherited(listNextMounts(next, holder), mounts)
      .filter((each, _, all) => each === all.find(({ target }) => target === each.target))
      .filter(
        (each) =>
          isData(each) && !each.isReadOnly && !existing.includes(nameInFile(volumeOf(each))),
      )
    const named = fresh.filter(({ type, name }) => type === 'volume' && name)
    const unrecorded = listed.filter(
      ({ Name, Labels }) =>
        Labels[COMPOSE_PROJECT_LABEL] === project.name &&
        !parseCopyName(Name) &&
        !isMounted(project, Name) &&
        (parseReplicaCopy(Name) || !records.some(({ name }) => name === Name)),
    )
    const replace = (name: string, successors: readonly MountSource[]): MountChange[] =>
      successors.map((to) => ({
        ...place,
        target: to.target,
        from: { type: 'volume', name, target: '' },
        to,
      }))
    return [
      ...dropped.flatMap((each) => (each.host === hostId ? replace(each.name, fresh) : [])),
      ...unrecorded.flatMap(({ Name }) => replace(Name, named)),
      ...compareMounts(holder, next).filter(involvesVolume),
    ]
  })
}

/** What cannot be looked at counts as content. */
const losesContent = async (
  { from, to, hostId }: MountChange,
  volumes: VolumeLists,
  deps: MountDeps,
): Promise<boolean> => {
  const hasContent = async (mount: MountSource | undefined, id: string): Promise<boolean> => {
    if (!mount || isNewVolume(mount)) return false
    const source = mount.type === 'path' ? mount.name : volumeOf(mount)
    if (deps.cluster.volumes?.some(({ name }) => parseReplicaCopy(name)?.volume === source))
      return true
    const engine = deps.engines.find(({ hostId = '' }) => hostId === id)
    if (!engine || !volumes.has(id))
      return (
        mount === from ||
        (deps.cluster.volumes ?? []).some(({ name, host }) => name === source && host === id)
      )
    if (mount.type !== 'path' && !volumes.get(id)?.some(({ Name }) => Name === source)) return false
    return (await scanHost(engine, [source], deps))?.scans.get(source)?.hasContent ?? true
  }
  const others = to?.type === 'path' ? [] : deps.cluster.hosts.map(({ id }) => id)
  const hosts = uniq([hostId, ...others])
  const filled = await Promise.all(hosts.map((id) => hasContent(to, id)))
  return !filled.includes(true) && hasContent(from, hostId)
}
