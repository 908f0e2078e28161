// The archive of a service or project: a manifest, and all its volumes as they were at one moment.
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { projectOfKey, toServiceKey } from '../../../lib/replica-key.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { isPlainVolume } from '../../../runtime/volumes/copies/copy-volumes.ts'
import type {
  Omission,
  SetVolume,
  VolumeSet,
  VolumeSets,
} from '../../../spec/service/volume-sets.ts'
import type { OperationContext } from '../../context.ts'
import type { HostAccess, VolumeCluster } from '../host-access.ts'
import { openSetHost, readVolumeSets } from './archive-host.ts'
import {
  ARCHIVE_VERSION,
  type ArchivedSet,
  type ArchivedVolume,
  type ArchiveManifest,
  isArchivedLabel,
} from './manifest.ts'
import { archivedFolder, joinArchive } from './set-archive.ts'
import { type Snapshot, type SnapshotSource, takeSnapshot } from './take-snapshot.ts'

/** `services` are keys of one project. */
export async function* exportSets(
  cluster: VolumeCluster,
  services: readonly string[],
  context: OperationContext,
): AsyncGenerator<Buffer> {
  const { sets, omitted, sources } = await inspectSets(cluster, services)
  warnOfOmissions(omitted, context)
  if (sets.length === 0)
    throw new CommandError('not-found', `there is no volume to export in ${services.join(', ')}`, {
      hint: [{ text: 'to list the volumes', command: 'serfnode volume ls' }],
    })
  const snapshot = await takeSnapshot(sources, context)
  try {
    yield* archiveSets(snapshot, { project: projectOfKey(services[0] ?? ''), sets, omitted })
  } finally {
    await snapshot.discard()
  }
}

export const archiveSets = (
  { created, read }: Snapshot,
  { project, sets, omitted }: Pick<ArchiveManifest, 'project' | 'sets' | 'omitted'>,
): AsyncGenerator<Buffer> =>
  joinArchive({ version: ARCHIVE_VERSION, project, created, sets, omitted }, (name) =>
    read(name, { prefix: archivedFolder(name) }),
  )

export const warnOfOmissions = (omitted: readonly Omission[], { err }: OperationContext): void => {
  for (const { service, what } of omitted)
    warn(err, printable(`${service}: the archive lacks ${what}`))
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

const inspectSets = async (cluster: VolumeCluster, services: readonly string[]) => {
  const all = await readVolumeSets(cluster)
  const selected = all.sets.filter((set) => set.services.some((key) => services.includes(key)))
  const concerned = [...services, ...selected.flatMap((set) => set.services)]
  assertNoneLost(cluster, concerned)
  const omitted = all.omitted.filter(({ service }) => concerned.includes(service))
  const sources = new Map<string, SnapshotSource>()
  const sets: ArchivedSet[] = []
  for (const set of selected) {
    const source = sources.get(set.host) ?? {
      access: await openSetHost(cluster, set.host),
      volumes: [],
    }
    const { archived, others } = await inspectSet(source.access, set, all.architectures)
    for (const { name, service = '' } of others)
      omitted.push({ service, what: `the volume ${name}, which has a driver or driver_opts` })
    if (archived.volumes.length === 0) continue
    source.volumes.push(...archived.volumes.map(({ name }) => name))
    sources.set(set.host, source)
    sets.push(archived)
  }
  return { sets, omitted, sources }
}

/** Adds what only the engine knows: the labels of each volume, and the `others`, which have a driver. */
export const inspectSet = async (
  { docker, name: host }: HostAccess,
  set: VolumeSet,
  architectures: VolumeSets['architectures'],
): Promise<{ archived: ArchivedSet; others: SetVolume[] }> => {
  const volumes: ArchivedVolume[] = []
  const others: SetVolume[] = []
  for (const volume of set.volumes) {
    const found = await inspectVolumeIfExists(docker, volume.name)
    if (!found) throw goneError(volume.name, host)
    const labels = Object.entries(found.Labels).filter(([key]) => isArchivedLabel(key))
    if (isPlainVolume(found)) volumes.push({ ...volume, labels: Object.fromEntries(labels) })
    else others.push(volume)
  }
  return { archived: { ...set, host, arch: architectures[set.host] ?? '', volumes }, others }
}
