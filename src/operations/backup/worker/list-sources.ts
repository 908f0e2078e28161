// What a backup is to have. Pure.
import { isInProject, splitServiceKey } from '../../../lib/replica-key.ts'
import { BACKUP_SERVICE, type BackupSettings } from '../../../spec/service/backup.ts'
import type { VolumeSet } from '../../../spec/service/volume-sets.ts'
import { shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { BackupGap } from '../backup-catalog.ts'
import type { WorkerRequests } from '../worker-protocol.ts'
import { listWritablePaths, type WritablePath } from '../writable-paths.ts'

type ClusterData = {
  volumes: PlacementView['volumes']
  services: readonly Pick<ServiceView, 'project' | 'name' | 'mounts'>[]
  sets: readonly VolumeSet[]
}

export type BackupSources = {
  /** Services. */
  dumps: string[]
  sets: VolumeSet[]
  paths: WritablePath[]
  /** The volumes that are in no set, and so cannot be copied. */
  gaps: BackupGap[]
}

export const listOwners = ({ services }: Pick<VolumeSet, 'services'>): string[] =>
  services.map((key) => splitServiceKey(key)[1])

/** `only` limits it to what a restore replaces. */
export const listSources = (
  { project, commands, skipped, exclude }: BackupSettings,
  { volumes = [], services, sets: allSets }: ClusterData,
  only?: WorkerRequests['save'],
): BackupSources => {
  const isWanted = (name: string): boolean =>
    name !== BACKUP_SERVICE && (only?.services.includes(name) ?? true)
  const isCopied = (name: string): boolean =>
    isWanted(name) && !skipped.includes(name) && !Object.hasOwn(commands, name)
  const own = services.filter((each) => each.project === project)
  const sets = allSets
    .filter(
      (set) =>
        set.services.some((key) => isInProject(key, project)) && listOwners(set).some(isCopied),
    )
    .map((set) => ({ ...set, volumes: set.volumes.filter(({ name }) => !exclude.includes(name)) }))
    .filter((set) => set.volumes.length > 0)
  const recorded = volumes.filter((each) => each.project === project)
  const gaps = recorded
    .filter(({ name, service }) => isCopied(service) && !exclude.includes(name))
    .filter(({ name }) => !sets.some((set) => set.volumes.some((each) => each.name === name)))
    .map(({ name, service, state, member }) => ({
      services: [service],
      what: shortVolumeName(name),
      reason:
        state === 'lost'
          ? 'it is lost'
          : `${member ? 'members need' : 'with mode: global, it needs'} x-serfnode.backup with dump and restore, or false`,
    }))
  const included = own.map((each) => ({
    ...each,
    mounts: each.mounts?.filter(({ source, path = source }) => !exclude.includes(path)),
  }))
  // A database that is down still has its volumes. Without its dump, the backup is partial.
  const hasData = (name: string): boolean =>
    own.some((each) => each.name === name) || recorded.some(({ service }) => service === name)
  return {
    dumps: Object.keys(commands).filter((name) => isWanted(name) && hasData(name)),
    sets: only?.hasVolumes === false ? [] : sets,
    paths: listWritablePaths(included.filter(({ name }) => isCopied(name))),
    gaps: only ? [] : [...new Map(gaps.map((gap) => [gap.what, gap])).values()],
  }
}
