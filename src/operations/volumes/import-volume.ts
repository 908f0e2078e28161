import { randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { findHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { createCopyVolume, findVolume } from '../../runtime/volumes/copies/copy-volumes.ts'
import { assertReplaceable } from '../../runtime/volumes/copies/move-volumes.ts'
import {
  copyName,
  parseCopyName,
  toTransferId,
  VOLUME_NAME_PATTERN,
} from '../../spec/service/volume-copies.ts'
import { findProjectQuietly } from '../containers/replicas.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { startHost } from '../hosts/host-node.ts'
import type { Consent } from '../streams/confirm.ts'
import { withProgress, writeArchive } from './archives.ts'
import { followTransfer } from './follow-transfer.ts'
import { discardCopy, type HostAccess, openHostAccess, openVolumeCluster } from './host-access.ts'
import { type ListedVolume, listClusterVolumes, matchVolumes } from './volume-listing.ts'

/** Fills a volume from the archive in `file`, or for `-` on standard input. */
export const importVolume = async (
  { name: given, file = '-', on }: { name: string; file?: string; on?: string },
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  if (!VOLUME_NAME_PATTERN.test(given) || parseCopyName(given))
    throw new CommandError('usage', `${given} cannot be the name of a service's volume`)
  if (file === '-' && context.stdin.isTTY)
    throw new CommandError('usage', 'name a file, or pipe an archive into the command')
  if (!(await findHost(context))) await startHost(context)
  const cluster = await openVolumeCluster(context)
  const all = await listClusterVolumes(cluster)
  const [current] = matchVolumes(cluster, all, given)
  const access = await openHostAccess(cluster, on ?? current?.host_id ?? cluster.placement.self)
  const [volume, id] = [
    current?.name ?? given,
    toTransferId(Date.now(), randomBytes(2).toString('hex')),
  ]
  const labels = await findLabels(access, volume, context)
  if (!current && !labels) throw unknownVolumeError(given, all)
  await access.request('import', { volume, id, dry_run: true })
  if (current ? current.state !== 'lost' : await findVolume(access.docker, volume)) {
    const consequence = `${given} on ${current?.host ?? access.name} will be replaced, and what uses it restarted; its present data is kept under another name`
    await consent(consequence)
  }
  const incoming = copyName(volume, 'incoming', id)
  await createCopyVolume(access.docker, incoming, labels ?? {})
  try {
    await assertReplaceable(access, [volume], [incoming])
    const archive = file === '-' ? context.stdin : readFileLazily(resolve(context.cwd, file))
    await writeArchive(access, incoming, withProgress(archive, 'imported', context), context.signal)
  } catch (error) {
    await discardCopy(access, incoming)
    throw new CommandError('failed', `import ${given}: ${describeError(error)}`, {
      hint: 'nothing was changed',
    })
  }
  await followTransfer(cluster.local, await access.request('import', { volume, id }), context)
}

/** Those of the volume that it replaces, or else those by which Compose knows its volumes. Undefined for an unknown name. */
const findLabels = async (
  access: HostAccess,
  name: string,
  context: OperationContext,
): Promise<Record<string, string> | undefined> => {
  const existing = await findVolume(access.docker, name)
  if (existing) return existing.Labels
  const project = await findProjectQuietly({}, context)
  const [key, declared] =
    Object.entries(project?.volumes ?? {}).find(([, volume]) => volume.name === name) ?? []
  if (!project || !key) return undefined
  return !declared?.external
    ? {
        ...declared?.labels,
        'com.docker.compose.project': project.name,
        'com.docker.compose.volume': key,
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

async function* readFileLazily(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path)
}
