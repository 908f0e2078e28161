// `serfnode volume convert`. docs/internals/custody.md has the steps.

import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import {
  type FolderConversion,
  folderName,
  isSameFolder,
} from '../../../spec/service/folder-conversion.ts'
import type { StreamingContext } from '../../context.ts'
import { type ProjectOptions, requireProject } from '../../project/find-project.ts'
import type { Consent } from '../../streams/confirm.ts'
import { newTransferId } from '../archives/archive-host.ts'
import { openHostAccess, openVolumeCluster } from '../host-access.ts'
import { checkFolder } from './check-folder.ts'
import { describeFileChanges, listChangedMounts } from './file-changes.ts'
import { checkOuterMounts, nameVolume, resolveFolder } from './project-folder.ts'
import { runConversion } from './run-conversion.ts'
import { explainStaleness } from './stale-volumes.ts'

export type ConvertOptions = ProjectOptions & { path: string; name?: string | undefined }

type OpenedFolder = Awaited<ReturnType<typeof openFolder>>

/** If the volume is up to date already, it only prints the change to the files. */
export const convertFolder = async (
  options: ConvertOptions,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  const opened = await openFolder(options, context)
  const { project, folder, cluster, earlier } = opened
  const name = options.name ?? earlier[0]?.key
  const done = earlier.find(({ phase, key }) => phase === 'done' && key === name)
  const staleness = done && (await explainStaleness(cluster, done))
  if (staleness) context.err.line(staleness)
  const { conversion, isEmpty } =
    done && !staleness
      ? { conversion: done, isEmpty: false }
      : await copyToVolume(opened, name, consent, context)
  const { switched, volume } = conversion
  const mounts = conversion.mounts.filter(({ service }) => !switched.includes(service))
  const prefix = commandPrefix(context)
  const changes = describeFileChanges(
    project,
    { ...conversion, mounts },
    { folder, cwd: context.cwd, isEmpty, prefix },
  )
  const lines = [
    `the data of ${folderName(conversion)} is in the volume ${volume}; the folder is left as it was`,
    ...changes,
    ...(mounts.length > 0
      ? [
          `${listServices({ mounts })} will stay stopped until you ${changes.length > 0 ? 'change that and ' : ''}run: ${prefix} up`,
        ]
      : []),
  ]
  for (const line of lines) context.out.line(line)
}

/** Lets services mount the folder again. */
export const cancelConversion = async (
  options: ConvertOptions,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  const { folder, cluster, earlier } = await openFolder(options, context)
  const conversion = earlier.find(({ key }) => key === (options.name ?? key))
  if (!conversion)
    throw new CommandError('not-found', `${folderName(folder)} has not been converted`)
  const { volume, switched, phase } = conversion
  if (phase === 'done' && switched.length > 0)
    await consent(
      `${folderName(folder)} lacks all that was written to ${volume} since the conversion`,
    )
  await cluster.local.post('/v1/volumes/cancel-conversion', { volume })
  context.out.line(`services may mount ${folderName(folder)} again; no data was deleted`)
}

const openFolder = async (options: ConvertOptions, context: StreamingContext) => {
  if (!options.path) throw new CommandError('usage', 'name a mounted folder, such as ./data')
  const project = await requireProject(options, context, 'volume convert PATH', {
    skipsEnvFiles: true,
  })
  const folder = resolveFolder(project, options.path, context.cwd)
  const cluster = await openVolumeCluster(context)
  const earlier = (cluster.placement.custody?.conversions ?? [])
    .filter((each) => each.project === project.name && isSameFolder(each, folder))
    .sort((a, b) => Number(a.phase === 'failed') - Number(b.phase === 'failed'))
  return { project, folder, cluster, earlier }
}

const copyToVolume = async (
  { project, folder, cluster }: OpenedFolder,
  name: string | undefined,
  consent: Consent,
  context: StreamingContext,
) => {
  const request = {
    id: newTransferId(),
    project: project.name,
    ...folder,
    ...nameVolume(project, folder, name),
  }
  const conversion = await cluster.local.post('/v1/volumes/convert', { ...request, dry_run: true })
  const { host, source, volume, mounts } = conversion
  const warnings = checkOuterMounts(project, folder)
  const access = await openHostAccess(cluster, host)
  const parts = [...mounts, ...listChangedMounts(project, conversion, folder)].flatMap(
    ({ subpath }) => subpath || [],
  )
  const { isEmpty } = await checkFolder(access, source, parts, context.signal)
  for (const warning of warnings) warn(context.err, warning)
  await consent(
    `${source} on ${access.name} will be copied to the volume ${volume}, and ${listServices(conversion)} stopped until you run ${commandPrefix(context)} up with that volume`,
  )
  await runConversion(cluster.local, access, request, context)
  return { conversion, isEmpty }
}

const listServices = ({ mounts }: Pick<FolderConversion, 'mounts'>): string =>
  [...new Set(mounts.map(({ service }) => service))].join(', ')
