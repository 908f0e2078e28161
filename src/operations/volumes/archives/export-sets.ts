// The archive of a service or project: a manifest, and all its volumes as they were at one moment.
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { projectOfKey, toServiceKey } from '../../../lib/replica-key.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { isPlainVolume } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import type { Omission } from '../../../spec/service/volume-sets.ts'
import { listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import type { OperationContext } from '../../context.ts'
import type { HostAccess, VolumeCluster } from '../host-access.ts'
import {
  discardCopies,
  leaseCopies,
  newTransferId,
  openSetHost,
  readVolumeSets,
} from './archive-host.ts'
import {
  ARCHIVE_VERSION,
  type ArchivedSet,
  type ArchivedVolume,
  isArchivedLabel,
} from './manifest.ts'
import { archivedFolder, joinArchive } from './set-archive.ts'
import { readArchive } from './volume-tar.ts'

type ExportSource = { access: HostAccess; volumes: string[] }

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
  const [id, ended] = [newTransferId(), new AbortController()]
  const signal = AbortSignal.any([context.signal, ended.signal])
  const snapshotOf = (name: string): string => copyName(name, 'export', id)
  try {
    const snapshots = [...sources].map(([host, { access, volumes }]) => {
      context.err.line(
        printable(`making a consistent copy of ${listVolumes({ volumes })} on ${access.name}`),
      )
      leaseCopies(access, id, signal)
      const peers = [...sources.keys()].filter((other) => other !== host)
      return access.connect(signal).post('/v1/volumes/snapshot-set', { id, volumes, peers })
    })
    await Promise.all(snapshots)
    const [project, created] = [projectOfKey(services[0] ?? ''), new Date().toISOString()]
    yield* joinArchive(
      { version: ARCHIVE_VERSION, project, created, sets, omitted },
      async function* (name) {
        const subject = { volume: snapshotOf(name), prefix: archivedFolder(name) }
        for (const { access, volumes } of sources.values())
          if (volumes.includes(name)) yield* readArchive(access, subject, signal)
      },
    )
  } finally {
    // First, because the other hosts may be holding their writers for one that has failed.
    ended.abort()
    await Promise.all(
      [...sources.values()].map(({ access, volumes }) =>
        discardCopies(access, volumes.map(snapshotOf)),
      ),
    )
  }
}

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

/** Adds what only the engines know: the labels and the driver of each volume. */
const inspectSets = async (cluster: VolumeCluster, services: readonly string[]) => {
  const all = await readVolumeSets(cluster)
  const selected = all.sets.filter((set) => set.services.some((key) => services.includes(key)))
  const concerned = [...services, ...selected.flatMap((set) => set.services)]
  assertNoneLost(cluster, concerned)
  const omitted = all.omitted.filter(({ service }) => concerned.includes(service))
  const sources = new Map<string, ExportSource>()
  const sets: ArchivedSet[] = []
  for (const set of selected) {
    const source = sources.get(set.host) ?? {
      access: await openSetHost(cluster, set.host),
      volumes: [],
    }
    const { docker, name: host } = source.access
    const volumes: ArchivedVolume[] = []
    for (const volume of set.volumes) {
      const { name, service = '' } = volume
      const found = await inspectVolumeIfExists(docker, name)
      if (!found) throw goneError(name, host)
      const labels = Object.entries(found.Labels).filter(([key]) => isArchivedLabel(key))
      if (isPlainVolume(found)) volumes.push({ ...volume, labels: Object.fromEntries(labels) })
      else omitted.push({ service, what: `the volume ${name}, which has a driver or driver_opts` })
    }
    if (volumes.length === 0) continue
    source.volumes.push(...volumes.map(({ name }) => name))
    sources.set(set.host, source)
    sets.push({ ...set, host, arch: all.architectures[set.host] ?? '', volumes })
  }
  return { sets, omitted, sources }
}
