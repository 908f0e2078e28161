// What a restore replaces, and which services it has to create or start for that. Pure.

import { uniq } from 'es-toolkit'
import { describeUnreachable, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import type { BackupSettings } from '../../../spec/service/backup.ts'
import { shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { BackupIndex, BackupPart } from '../backup-catalog.ts'
import type { DeployedSpecs } from '../deployed-specs.ts'
import type { PathRestore, SaveRequest } from '../worker-protocol.ts'
import { listWritablePaths } from '../writable-paths.ts'

type PathPart = BackupPart & { type: 'path' }

export type BackupRestorePlan = {
  volumes: BackupPart | undefined
  /** Those of `volumes` that are restored. */
  sets: SaveRequest['sets']
  paths: PathPart[]
  dumps: BackupPart[]
  /** Whose volumes or paths are replaced. */
  withFiles: string[]
  dumped: string[]
  /** The plan has one dump, which replaces only this database. */
  database?: string
  /** The services that have no place for their mounted paths yet, and so are created. */
  created: string[]
  /** The services that do not run, and are started to take their dumps. */
  started: string[]
  /** What is replaced, for the user. */
  items: string[]
}

export type RestoredCluster = Pick<PlacementView, 'hosts' | 'replicas' | 'volumes'> & {
  /** The project's services, without the job of its backups. */
  deployed: readonly Pick<ServiceView, 'name' | 'ready' | 'state' | 'mounts'>[]
  /** Of all projects. */
  specs: DeployedSpecs
}

/** Throws CommandError. */
export const planBackupRestore = (
  { parts }: BackupIndex,
  service: string | undefined,
  { commands }: Pick<BackupSettings, 'commands'>,
  { deployed, hosts }: RestoredCluster,
): BackupRestorePlan => {
  const isWanted = ({ services }: { services: readonly string[] }): boolean =>
    service === undefined || services.includes(service)
  const wanted = parts.filter(isWanted)
  if (wanted.length === 0)
    throw new CommandError('not-found', `the backup has no data of ${service}`, {
      hint: `it has data of ${uniq(parts.flatMap(({ services }) => services)).join(', ')}`,
    })
  const volumes = wanted.find((part) => part.type === 'volumes')
  const sets = volumes?.sets.filter(isWanted) ?? []
  const paths = wanted.filter((part) => part.type === 'path')
  const dumps = wanted.filter((part) => part.type === 'dump')
  const dumped = dumps.flatMap(({ services }) => services)
  const database = dumps[0]?.database
  const unable = dumped.find((name) => !Object.hasOwn(commands, name))
  if (unable)
    throw new CommandError(
      'conflict',
      `the backup has a dump of ${unable}, and the Compose file no command to restore it`,
      {
        hint: `give ${unable} x-serfnode.backup with dump and restore`,
      },
    )
  const withFiles = uniq([...sets, ...paths].flatMap(({ services }) => services))
  const places = listWritablePaths(deployed).filter(({ path }) =>
    paths.some((part) => part.path === path),
  )
  const away = hosts.find(
    (host) => !isHostReachable(host) && places.some((place) => place.host === host.id),
  )
  if (away)
    throw new CommandError(
      'conflict',
      `${away.name} ${describeUnreachable(away)}, and has a folder that is to be restored`,
      {
        hint: [
          {
            text: 'if it is gone for good, first remove it',
            command: `serfnode host rm ${shellQuote(away.name)}`,
          },
        ],
      },
    )
  const hasPlace = (name: string): boolean =>
    places.some(
      (place) => place.services.includes(name) && hosts.some(({ id }) => id === place.host),
    )
  return {
    volumes,
    sets,
    paths,
    dumps,
    withFiles,
    dumped,
    ...(database && { database }),
    created: uniq(paths.flatMap(({ services }) => services)).filter((name) => !hasPlace(name)),
    started: dumped.filter(
      (name) => !deployed.some((each) => each.name === name && each.ready > 0),
    ),
    items: uniq([
      ...sets.flatMap((set) => set.volumes.map(shortVolumeName)),
      ...paths.map(({ path }) => path),
      ...dumped.map((name) => `the ${database ? `database ${database}` : 'data'} of ${name}`),
    ]),
  }
}

/** The index with the names that its volumes have in another project. A fixed name stays. */
export const renameVolumes = (index: BackupIndex, from: string, to: string): BackupIndex => {
  const rename = (name: string): string =>
    name.startsWith(`${from}_`) ? `${to}${name.slice(from.length)}` : name
  const parts = index.parts.map((part) =>
    part.type === 'volumes'
      ? { ...part, sets: part.sets.map((set) => ({ ...set, volumes: set.volumes.map(rename) })) }
      : part,
  )
  // What a restore of the original has stopped is none of the other project's business.
  return from === to ? index : { ...index, parts, stopped: [] }
}

/** Where the deployed services have each path now. The backup itself never names a place to write to. */
export const locatePaths = (
  parts: readonly PathPart[],
  { deployed, hosts }: RestoredCluster,
): PathRestore[] => {
  const nameOf = (id: string): string => hosts.find((host) => host.id === id)?.name ?? id
  const current = listWritablePaths(deployed)
  return parts.map((part) => {
    const places = current.filter(({ path }) => path === part.path)
    const isOnly =
      places.length === 1 && parts.filter(({ path }) => path === part.path).length === 1
    const place = isOnly ? places[0] : places.find(({ host }) => nameOf(host) === part.host)
    if (place)
      return { part, host: place.host, entry: part.is_file ? place.source : `${place.source}/` }
    const reason =
      places.length === 0
        ? 'no service mounts it for writing'
        : `the backup has that of ${part.host}, and it is mounted on ${places.map(({ host }) => nameOf(host)).join(', ')}`
    throw new CommandError('conflict', `cannot restore ${part.path}: ${reason}`, {
      hint: `restore the other services by name, and read ${part.file} with restic, as docs/reference/backups.md shows`,
    })
  })
}
