// The archive of a service or project: a manifest, and all its volumes as they were at one moment.
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import type { DockerVolume } from '../../../drivers/docker/client.ts'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { isInProject, projectOfKey, toServiceKey } from '../../../lib/replica-key.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { isPlainVolume } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import type {
  Omission,
  SetVolume,
  UnsavedData,
  VolumeSet,
  VolumeSets,
} from '../../../spec/service/volume-sets.ts'
import type { OperationContext } from '../../context.ts'
import { type HostAccess, openHostAccess, type VolumeCluster } from '../host-access.ts'
import { unmountedError } from './export-replicated.ts'
import {
  ARCHIVE_VERSION,
  type ArchivedSet,
  type ArchivedVolume,
  type ArchiveManifest,
  isArchivedLabel,
} from './manifest.ts'
import { PROJECT_LABEL, VOLUME_LABEL } from './plan-restore.ts'
import { type ExportRequest, requireOmissions } from './require-omissions.ts'
import { archivedFolder, joinArchive } from './set-archive.ts'
import { listEntries, readSnapshot, type Snapshot, type SnapshotSource } from './take-snapshot.ts'

/** `services` are keys of one project. It refuses before the caller opens its output. */
export const exportSets = async (
  cluster: VolumeCluster,
  services: readonly string[],
  request: ExportRequest,
  context: OperationContext,
): Promise<AsyncGenerator<Buffer>> => {
  const project = projectOfKey(services[0] ?? '')
  const isWhole = [project, `${project}/`].includes(request.name)
  const { sets, omitted, unsaved, sources } = await inspectSets(cluster, services, isWhole)
  if (sets.length > 0) requireOmissions(unsaved, request, context)
  warnOfOmissions(omitted, context)
  const copy = cluster.placement.volumes?.find(
    (each) => each.project === project && parseReplicaCopy(each.name),
  )
  if (sets.length === 0 && copy && isWhole)
    throw unmountedError(parseReplicaCopy(copy.name)?.volume ?? '')
  if (sets.length === 0)
    throw new CommandError('not-found', `there is no volume to export in ${services.join(', ')}`, {
      hint: [{ text: 'to list the volumes', command: 'serfnode volume ls' }],
    })
  return readSnapshot(sources, context, (snapshot) =>
    archiveSets(snapshot, { project, sets, omitted }),
  )
}

export const archiveSets = (
  { created, read }: Snapshot,
  { project, sets, omitted }: Pick<ArchiveManifest, 'project' | 'sets' | 'omitted'>,
): AsyncGenerator<Buffer> =>
  joinArchive({ version: ARCHIVE_VERSION, project, created, sets, omitted }, (name) =>
    read(name, { prefix: archivedFolder(name) }),
  )

export const warnOfOmissions = (omitted: readonly Omission[], { err }: OperationContext): void => {
  for (const { service, what } of omitted) warn(err, `${service}: the archive lacks ${what}`)
}

/** That of a removed host is in no set. An archive without it would in time displace the good ones. */
const assertNoneLost = ({ placement }: VolumeCluster, services: readonly string[]): void => {
  const lost = placement.volumes?.find(
    ({ state, project, service, host }) =>
      state === 'lost' &&
      services.includes(toServiceKey(project, service)) &&
      !placement.hosts.some(({ id }) => id === host),
  )
  if (lost) throw goneError(lost.name, 'a removed host')
}

const goneError = (name: string, host: string): CommandError =>
  new CommandError('not-found', `${name} is gone from ${host}`, {
    hint: [{ text: 'see', command: 'serfnode ps' }],
  })

const isInMemory = ({ Options }: DockerVolume): boolean => Options?.['type'] === 'tmpfs'

/** The volumes with a driver that Compose has made for the project. After `down`, no record has them. */
const listDriverVolumes = async (cluster: VolumeCluster, project: string) => {
  const perHost = cluster.placement.hosts
    .filter(isHostReachable)
    .map(async ({ id }) => (await openHostAccess(cluster, id)).docker.listVolumes())
  return (await Promise.all(perHost))
    .flat()
    .filter((each) => each.Labels[PROJECT_LABEL] === project && !isPlainVolume(each))
}

/** `isWhole`: the project is meant, also its services that are down and have no volume. */
const inspectSets = async (
  cluster: VolumeCluster,
  services: readonly string[],
  isWhole: boolean,
) => {
  const [first = ''] = services
  const project = projectOfKey(first)
  const all = await cluster.local.get('/v1/volumes/sets')
  const selected = all.sets.filter((set) => set.services.some((key) => services.includes(key)))
  const concerned = [...services, ...selected.flatMap((set) => set.services)]
  assertNoneLost(cluster, concerned)
  const isConcerned = (key = '') =>
    concerned.includes(key) || (isWhole && isInProject(key, project))
  const omitted = all.omitted.filter(({ service }) => isConcerned(service))
  const unsaved: UnsavedData[] = (all.unsaved ?? []).filter(
    ({ service, owner }) => isConcerned(service) && !isConcerned(owner),
  )
  const omitVolume = (volume: DockerVolume, service: string): void => {
    const what = `the volume ${volume.Name}, which has a driver or driver_opts`
    if (omitted.some((each) => each.what === what)) return
    omitted.push({ service, what })
    if (!isInMemory(volume)) unsaved.push({ service, what, name: volume.Name })
  }
  const sources = new Map<string, SnapshotSource>()
  const sets: ArchivedSet[] = []
  for (const set of selected) {
    const source = sources.get(set.host) ?? {
      access: await openHostAccess(cluster, set.host),
      volumes: [],
    }
    const { archived, others } = await inspectSet(source.access, set, all.architectures)
    for (const { found, service = '' } of others) omitVolume(found, service)
    if (archived.volumes.length === 0) continue
    source.volumes.push(...listEntries(archived))
    sources.set(set.host, source)
    sets.push(archived)
  }
  if (isWhole)
    for (const volume of await listDriverVolumes(cluster, project)) omitVolume(volume, first)
  return { sets, omitted, unsaved, sources }
}

type DriverVolume = SetVolume & { found: DockerVolume }

/** Adds what only the engine knows: the labels of each volume, and the `others`, which have a driver. */
export const inspectSet = async (
  { docker, name: host }: HostAccess,
  set: VolumeSet,
  architectures: VolumeSets['architectures'],
): Promise<{ archived: ArchivedSet; others: DriverVolume[] }> => {
  const volumes: ArchivedVolume[] = []
  const others: DriverVolume[] = []
  for (const volume of set.volumes) {
    if (set.replicated) {
      const labels = {
        [PROJECT_LABEL]: projectOfKey(volume.service ?? ''),
        [VOLUME_LABEL]: set.replicated,
      }
      volumes.push({ ...volume, labels })
      continue
    }
    const found = await inspectVolumeIfExists(docker, volume.name)
    if (!found) throw goneError(volume.name, host)
    const labels = Object.entries(found.Labels).filter(([key]) => isArchivedLabel(key))
    if (isPlainVolume(found)) volumes.push({ ...volume, labels: Object.fromEntries(labels) })
    else others.push({ ...volume, found })
  }
  return { archived: { ...set, host, arch: architectures[set.host] ?? '', volumes }, others }
}
