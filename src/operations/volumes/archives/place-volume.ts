// Finds the volume and the host for an archive without a manifest.
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { parseCopyName, VOLUME_NAME_PATTERN } from '../../../spec/service/volume-copies.ts'
import { findProjectQuietly } from '../../containers/replicas.ts'
import type { OperationContext } from '../../context.ts'
import { type HostAccess, openHostAccess, type VolumeCluster } from '../host-access.ts'
import { refuseReplicaCopy } from '../replicated/refuse-replica-copy.ts'
import { type ListedVolume, matchVolumes } from '../volume-listing.ts'
import { type ImportTarget, openImportTarget } from './import-target.ts'
import { PROJECT_LABEL, type RestoreOptions, VOLUME_LABEL } from './plan-restore.ts'

export const assertNamesVolume = ({ name, as }: RestoreOptions): void => {
  refuseReplicaCopy(name, (volume) => `import ${volume} instead`)
  const hint = 'this archive has no manifest, so it fills one volume, such as shop_data'
  if (!VOLUME_NAME_PATTERN.test(name) || parseCopyName(name))
    throw new CommandError('usage', `${name} cannot be the name of a service's volume`, { hint })
  if (as !== undefined)
    throw new CommandError('usage', '--as is for the archive of a service or project', { hint })
}

export const placeVolume = async (
  cluster: VolumeCluster,
  all: readonly ListedVolume[],
  { name: given, on }: RestoreOptions,
  context: OperationContext,
): Promise<ImportTarget> => {
  const [current] = matchVolumes(cluster, all, given)
  const { self, hosts } = cluster.placement
  const holder = hosts.find(({ id }) => id === current?.host_id)
  const [name, host] = [current?.name ?? given, on ?? holder?.id ?? self]
  if (on === undefined && holder?.state === 'gone')
    throw new CommandError('conflict', `${holder.name}, which has ${given}, is unreachable`, {
      hint: 'to restore it on another host, add: --on HOST',
    })
  const labels = await findLabels(await openHostAccess(cluster, host), name, context)
  if (!current && !labels) throw unknownVolumeError(given, all)
  return openImportTarget(cluster, host, [{ name, source: name, labels: labels ?? {} }])
}

/** Those of the volume that it replaces, or else those by which Compose knows its volumes. Undefined for an unknown name. */
const findLabels = async (
  access: HostAccess,
  name: string,
  context: OperationContext,
): Promise<Record<string, string> | undefined> => {
  const existing = await inspectVolumeIfExists(access.docker, name)
  if (existing) return existing.Labels
  const project = await findProjectQuietly({}, context)
  const [key, declared] =
    Object.entries(project?.volumes ?? {}).find(([, volume]) => volume.name === name) ?? []
  if (!project || !key) return undefined
  return !declared?.external
    ? {
        ...declared?.labels,
        [PROJECT_LABEL]: project.name,
        [VOLUME_LABEL]: key,
      }
    : {}
}

const unknownVolumeError = (name: string, all: readonly ListedVolume[]): CommandError => {
  const names = all.flatMap((each) => (each.copy_of ? [] : each.name))
  return new CommandError(
    'not-found',
    `there is no volume ${name}, neither in the cluster nor in the project of this folder`,
    {
      hint:
        names.length > 0
          ? `volumes: ${names.join(', ')}`
          : 'give its full name, such as shop_data, in the folder of its project',
    },
  )
}
