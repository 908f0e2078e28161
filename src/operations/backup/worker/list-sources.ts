// What a backup is to have. Pure.

import { isInProject, splitServiceKey } from '../../../lib/replica-key.ts'
import { isSystemPath, mayHoldData } from '../../../spec/container/mount-path.ts'
import { BACKUP_SERVICE, type BackupSettings } from '../../../spec/service/backup.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import type { SetVolume, VolumeSet } from '../../../spec/service/volume-sets.ts'
import { shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { BackupGap } from '../backup-catalog.ts'
import { findTarget, isDumped } from '../dumped-mounts.ts'
import type { SaveRequest } from '../worker-protocol.ts'
import { listWritablePaths, type WritablePath } from '../writable-paths.ts'

type ClusterData = {
  volumes: PlacementView['volumes']
  services: readonly Pick<ServiceView, 'project' | 'name' | 'mounts'>[]
  sets: readonly VolumeSet[]
  /** Of the project. */
  specs: Specs
}

export type BackupSources = {
  /** Services. */
  dumps: string[]
  sets: VolumeSet[]
  paths: WritablePath[]
  /** What cannot be copied: the volumes that are in no set, and the host's own folders. */
  gaps: BackupGap[]
}

export const listOwners = ({ services }: Pick<VolumeSet, 'services'>): string[] =>
  services.map((key) => splitServiceKey(key)[1])

/** `only` limits it to what a restore replaces. */
export const listSources = (
  settings: BackupSettings,
  { volumes = [], services, sets: allSets, specs }: ClusterData,
  only?: SaveRequest,
): BackupSources => {
  const { project, commands, skipped, exclude } = settings
  const isCopied = (service: string, target: string | undefined): boolean =>
    service !== BACKUP_SERVICE &&
    !skipped.includes(service) &&
    !isDumped(target, specs[service], commands[service])
  const isCopiedVolume = (service: string, { name, anonymous }: SetVolume): boolean =>
    !exclude.includes(name) &&
    isCopied(service, anonymous?.target ?? findTarget(name, specs[service]))
  const listSets = (isWanted: (set: VolumeSet, volume: SetVolume) => boolean): VolumeSet[] =>
    allSets
      .filter((set) => set.services.some((key) => isInProject(key, project)))
      .map((set) => ({ ...set, volumes: set.volumes.filter((volume) => isWanted(set, volume)) }))
      .filter((set) => set.volumes.length > 0)
  const isStored = (set: VolumeSet, volume: SetVolume): boolean =>
    listOwners(set).some((owner) => isCopiedVolume(owner, volume))
  const own = services.filter((each) => each.project === project)
  if (only) {
    // An anonymous volume may have another name by now.
    const isReplaced = (set: VolumeSet, volume: SetVolume): boolean =>
      only.sets.some(
        (each) =>
          each.volumes.includes(volume.name) ||
          (listOwners(set).some((owner) => each.services.includes(owner)) && isStored(set, volume)),
      )
    const paths = listWritablePaths(own).filter(({ path }) => only.paths.includes(path))
    return { dumps: [...only.dumps], sets: listSets(isReplaced), paths, gaps: [] }
  }
  const sets = listSets(isStored)
  const recorded = volumes.filter((each) => each.project === project)
  const gaps = recorded
    .map((each) => ({
      ...each,
      name: parseReplicaCopy(each.name)?.volume ?? each.name,
      isCopy: parseReplicaCopy(each.name) !== undefined,
    }))
    .filter(({ name, service, isCopy }) =>
      isCopy ? !exclude.includes(name) : isCopiedVolume(service, { name }),
    )
    .filter(({ name }) => !allSets.some((set) => set.volumes.some((each) => each.name === name)))
    .map(({ name, service, state, member, isCopy }) => ({
      services: [
        service,
        ...Object.keys(specs).filter((each) =>
          specs[each]?.replicated?.some(({ volume }) => volume === name),
        ),
      ],
      what: shortVolumeName(name),
      reason: isCopy
        ? 'no running service has it mounted'
        : state === 'lost'
          ? 'it is lost'
          : `${member ? 'members need' : 'with mode: global, it needs'} x-serfnode.backup with a dump that replaces it, or false`,
    }))
  const included = own.map(({ name, mounts }) => ({
    name,
    mounts: mounts?.filter(
      ({ source, target, path = source }) => !exclude.includes(path) && isCopied(name, target),
    ),
  }))
  // A database that is down still has its volumes. Without its dump, the backup is partial.
  const hasData = (name: string): boolean =>
    own.some((each) => each.name === name) || recorded.some(({ service }) => service === name)
  return {
    dumps: Object.keys(commands).filter(hasData),
    sets,
    paths: listWritablePaths(included),
    gaps: [
      ...new Map([...gaps, ...listHostFolders(included)].map((gap) => [gap.what, gap])).values(),
    ],
  }
}

/** A restore deletes the other files in a path, so it could never bring back all of `/etc` or `/tmp`. */
const listHostFolders = (
  services: readonly Pick<ServiceView, 'name' | 'mounts'>[],
): BackupGap[] => {
  const writes = (mounts: ServiceView['mounts'] = []): string[] =>
    mounts.flatMap(({ is_writable, source }) => (is_writable ? source : []))
  return services
    .flatMap(({ mounts }) => writes(mounts))
    .filter((source) => isSystemPath(source) && mayHoldData(source))
    .map((source) => ({
      services: services.flatMap(({ name, mounts }) =>
        writes(mounts).includes(source) ? name : [],
      ),
      what: source,
      reason:
        "it is the host's own; mount a folder of the project in its place, add :ro, or list it in exclude",
    }))
}
