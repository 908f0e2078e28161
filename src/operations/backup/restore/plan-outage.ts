// Who must not run while a restore replaces data, and which migrations follow. All names are `PROJECT/SERVICE`. Pure.

import { isInProject, splitServiceKey, toServiceKey } from '../../../lib/replica-key.ts'
import { overlaps } from '../../../spec/compose/project-paths.ts'
import { isSystemPath } from '../../../spec/container/mount-path.ts'
import { BACKUP_SERVICE, type BackupSettings } from '../../../spec/service/backup.ts'
import { listBindMounts } from '../../../spec/service/mounted-paths.ts'
import { mentions } from '../../../spec/service/reachable-from.ts'
import { keptVolume } from '../../../spec/service/replicated-volumes.ts'
import { isSuspended, runsAtUp, type ServiceSpec } from '../../../spec/service/service-spec.ts'
import { targetName } from '../../lifecycle/replica-target.ts'
import { selectSpecs, withNeeded } from '../deployed-specs.ts'
import { listWritablePaths } from '../writable-paths.ts'
import { usesDatabase } from './one-database.ts'
import type { BackupRestorePlan, RestoredCluster } from './plan-backup-restore.ts'

export type Outage = {
  /** They are stopped before the present data is saved. */
  writers: string[]
  /** They run to give and take dumps, and are stopped only while their files are replaced. */
  databases: string[]
  /** What to start afterwards: replicas as `PROJECT/SERVICE.NUMBER`, and scheduled jobs. */
  running: string[]
  /** The jobs that run again before that. */
  migrations: string[]
}

/** `isWhole`: the project is restored, and not one service. */
export const planOutage = (
  { sets, paths, withFiles, dumped, database }: BackupRestorePlan,
  isWhole: boolean,
  { project, commands }: Pick<BackupSettings, 'project' | 'commands'>,
  { deployed, specs, replicas }: RestoredCluster,
): Outage => {
  const own = selectSpecs(specs, project)
  const restored = [...withFiles, ...dumped]
  const needs = (name: string, others: readonly string[]): boolean =>
    withNeeded([name], own).some((each) => others.includes(each))
  const loaders = withNeeded(dumped, own).filter((name) => own[name] && !own[name].is_job)
  // Another database goes on, unless it uses this data. Any other service may, with or without `depends_on`.
  const bystanders = withNeeded(
    Object.keys(commands).filter((name) => !needs(name, restored)),
    own,
  )
  const stopsAll = isWhole || dumped.length > 0
  const volumes = sets.flatMap((set) => set.volumes)
  const folders = listWritablePaths(deployed).filter(({ path }) =>
    paths.some((part) => part.path === path),
  )
  const mountsData = ({ placement, host, replicated = [] }: ServiceSpec): boolean =>
    replicated.some(({ volume }) => volumes.includes(volume)) ||
    placement.volumes.some((name) => volumes.includes(name)) ||
    listBindMounts(host).some(
      ({ source }) =>
        !isSystemPath(source) && folders.some((each) => overlaps(each.source, source)),
    )
  const isWriter = (key: string, spec: ServiceSpec): boolean => {
    const [, name] = splitServiceKey(key)
    // The present files are saved through them.
    if (keptVolume(spec)) return false
    if (!isInProject(key, project))
      return mountsData(spec) || dumped.some((each) => reaches(spec, project, each, own[each]))
    if (loaders.includes(name)) return false
    // A backup would store a mix of old and new.
    if (name === BACKUP_SERVICE || withFiles.includes(name) || mountsData(spec)) return true
    return stopsAll && !bystanders.includes(name)
  }
  const isSpared = (key: string, spec: ServiceSpec): boolean =>
    database !== undefined &&
    key !== toServiceKey(project, BACKUP_SERVICE) &&
    !dumped.some((name) => usesDatabase(spec, database, own[name]))
  const writers = [...specs].flatMap(([key, spec]) =>
    isWriter(key, spec) && !isSpared(key, spec) ? key : [],
  )
  const databases = loaders.flatMap((name) =>
    withFiles.includes(name) ? toServiceKey(project, name) : [],
  )
  const isMigration = (key: string, spec: ServiceSpec): boolean => {
    const [owner, name] = splitServiceKey(key)
    const siblings = selectSpecs(specs, owner)
    const users = writers.flatMap((each) =>
      isInProject(each, owner) ? splitServiceKey(each)[1] : [],
    )
    return (
      runsAtUp(spec) &&
      !isSpared(key, spec) &&
      (withNeeded(users, siblings).includes(name) || (owner === project && needs(name, restored)))
    )
  }
  const live = replicas.filter(
    (each) =>
      [...writers, ...databases].includes(toServiceKey(each.project, each.service)) &&
      !specs.get(toServiceKey(each.project, each.service))?.is_job &&
      !['stopped', 'done'].includes(each.status?.state ?? 'stopped'),
  )
  const schedules = [...specs].filter(
    ([key, spec]) => writers.includes(key) && spec.schedule && !isSuspended(spec),
  )
  return {
    writers,
    databases,
    running: [...live.map(targetName), ...schedules.map(([key]) => key)],
    migrations: [...specs].flatMap(([key, spec]) => (isMigration(key, spec) ? key : [])),
  }
}

/** Whether a service of another project shares a network with the database, or has one of its names in its settings. */
const reaches = (
  spec: ServiceSpec,
  project: string,
  service: string,
  database: ServiceSpec | undefined,
): boolean => {
  const listNetworks = (each: ServiceSpec['networking']): string[] =>
    each?.attachments.map(({ network }) => network.name) ?? []
  if (
    listNetworks(spec.networking).some((name) => listNetworks(database?.networking).includes(name))
  )
    return true
  return mentions(spec, project, [service, ...(database?.aliases ?? [])])
}
