// Finds the services that would get an empty volume in place of data, also after a `down`.

import type { DockerVolume } from '../../drivers/docker/api/volumes.ts'
import { replicaKeyOfId, replicaService, toServiceKey } from '../../lib/replica-key.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { parseMemberVolume } from '../../spec/service/members.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'
import {
  compareMounts,
  isData,
  type MountChange,
  type MountHolder,
  type NextService,
} from './compare-mounts.ts'
import type { MountDeps } from './mount-deps.ts'
import { isNewVolume, listMountSources, type MountSource } from './mount-sources.ts'
import { scanHost } from './observe-holders.ts'

type Services = Readonly<Record<string, NextService>>

/** By the id of each host that has answered. */
type VolumeLists = ReadonlyMap<string, readonly DockerVolume[]>

/** Without the subpath. */
const volumeOf = ({ name }: MountSource): string => name.split('/')[0] ?? ''

/** A member's volume counts as that of the file. */
const inFile = (name: string): string => parseMemberVolume(name)?.volume ?? name

export const findEmptySwaps = async (
  project: LoadedProject,
  services: Services,
  { holders, changes }: { holders: readonly MountHolder[]; changes: readonly MountChange[] },
  deps: MountDeps,
): Promise<MountChange[]> => {
  const recorded = (deps.cluster.volumes ?? []).map(({ name }) => inFile(name))
  const idle = Object.entries(services).filter(
    ([name, { spec }]) =>
      !holders.some(({ service, isPartial }) => service === name && !isPartial) &&
      (spec.members ?? spec.placement).volumes.some((volume) => !recorded.includes(volume)),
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
  return candidates.filter((_, index) => verdicts[index])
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

/**
 * Without a container, only an anonymous volume knows where it was mounted. Any named one counts that has left the
 * file, unless it is known to be another service's.
 */
const listIdleChanges = (
  project: LoadedProject,
  service: string,
  next: NextService,
  volumes: VolumeLists,
  { cluster }: MountDeps,
): MountChange[] => {
  const existing = [
    ...[...volumes.values()].flat().map(({ Name }) => Name),
    ...(cluster.volumes ?? []).map(({ name }) => name),
  ].map(inFile)
  const to = listMountSources(next.spec.host, []).find(
    (mount) =>
      mount.type === 'volume' &&
      mount.name &&
      !mount.isReadOnly &&
      !existing.includes(volumeOf(mount)),
  )
  if (!to) return []
  const mounted = Object.values({ ...project.source.inactiveServices, ...project.services })
    .flatMap(({ volumes = [] }) => volumes)
    .map(({ source = '' }) => project.volumes?.[source]?.name ?? `${project.name}_${source}`)
  const records = (cluster.volumes ?? []).filter(
    (each) => each.project === project.name && !each.number,
  )
  const hostIds = new Set([...volumes.keys(), ...records.map(({ host }) => host)])
  return [...hostIds].flatMap((hostId) => {
    const host =
      cluster.hosts.find(({ id }) => id === hostId)?.name ??
      (hostId ? 'a removed host' : 'this host')
    const listed = volumes.get(hostId) ?? []
    const unrecorded = listed.filter(
      ({ Name, Labels }) =>
        Labels[COMPOSE_PROJECT_LABEL] === project.name &&
        !parseCopyName(Name) &&
        !cluster.volumes?.some(({ name }) => name === Name),
    )
    const named = [
      ...records.flatMap((each) =>
        each.host === hostId && each.service === service ? each.name : [],
      ),
      ...unrecorded.map(({ Name }) => Name),
    ].filter((name) => !mounted.includes(inFile(name)))
    const anonymous = findLeftoverVolumes(listed)
      .filter(
        ({ child = '' }) =>
          replicaService(replicaKeyOfId(child)) === toServiceKey(project.name, service),
      )
      .map(({ name, target, byImage }): MountSource => ({ type: 'volume', name, target, byImage }))
    const place = { service, hostId, host }
    return [
      ...named.map((name) => ({
        ...place,
        target: to.target,
        from: { type: 'volume' as const, name, target: '' },
        to,
      })),
      ...compareMounts({ ...place, mounts: anonymous, isPartial: true }, next).filter(
        involvesVolume,
      ),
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
    const engine = deps.engines.find(({ hostId = '' }) => hostId === id)
    if (!engine || !volumes.has(id))
      return mount === from || deps.cluster.volumes?.some(({ name }) => name === source) === true
    if (mount.type !== 'path' && !volumes.get(id)?.some(({ Name }) => Name === source)) return false
    return (await scanHost(engine, [source], deps))?.scans.get(source)?.hasContent ?? true
  }
  const hosts = to?.type === 'path' ? [hostId] : [...new Set([hostId, ...volumes.keys()])]
  const filled = await Promise.all(hosts.map((id) => hasContent(to, id)))
  return !filled.includes(true) && hasContent(from, hostId)
}
