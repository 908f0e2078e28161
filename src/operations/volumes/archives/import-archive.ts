// Unpacks an archive into incoming volumes. Only when all of it has arrived do the hosts take them over.

import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { createCopyVolume } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { assertReplaceable } from '../../../runtime/volumes/copies/move-volumes.ts'
import { checkProjectName } from '../../../spec/service/schema.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { listVolumes, shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { OperationContext, StreamingContext } from '../../context.ts'
import { findOrStartHost } from '../../hosts/host-node.ts'
import type { Consent } from '../../streams/confirm.ts'
import { followTransfer } from '../follow-transfer.ts'
import { openVolumeCluster, type VolumeCluster } from '../host-access.ts'
import { requireIdleCopies, retireCopies } from '../replicated/retire-copies.ts'
import { type ListedVolume, listClusterVolumes, matchVolumes } from '../volume-listing.ts'
import { openArchive, withProgress } from './archive-files.ts'
import { discardCopies, leaseCopies } from './archive-host.ts'
import type { ImportOutcome, ImportTarget } from './import-target.ts'
import type { ArchiveManifest } from './manifest.ts'
import { placeSets } from './place-sets.ts'
import { assertNamesVolume, placeVolume } from './place-volume.ts'
import type { RestoreOptions } from './plan-restore.ts'
import { archivedFolder, readManifest, splitArchive } from './set-archive.ts'
import { damagedError, type TarReader } from './tar-reader.ts'
import { writeArchive } from './volume-tar.ts'

export type ImportRequest = { name: string; file?: string; on?: string; as?: string }

type OpenedArchive = { reader: TarReader; manifest: ArchiveManifest | undefined }

/** Restores what `name` means from the archive in `file`, or for `-` on standard input. */
export const importArchive = async (
  { file = '-', ...options }: ImportRequest,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  if (file === '-' && context.stdin.isTTY)
    throw new CommandError('usage', 'name a file, or pipe an archive into the command')
  if (options.as !== undefined) checkProjectName(options.as)
  await importFrom(() => openArchive(file, context), options, consent, context)
}

export const importFrom = async (
  open: () => Promise<TarReader>,
  options: RestoreOptions,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  const prefix = commandPrefix(context)
  const fail = (error: unknown): never => {
    throw new CommandError('failed', `import ${options.name}: ${describeError(error, prefix)}`, {
      hint: 'nothing was changed',
    })
  }
  const reader = await open().catch(fail)
  // As when the command before it in a pipe has failed.
  if ((await reader.peek(1).catch(fail)).length === 0) fail(damagedError('it is empty'))
  const manifest = await readManifest(reader).catch(fail)
  if (!manifest) assertNamesVolume(options)
  await findOrStartHost(context)
  const cluster = await openVolumeCluster(context)
  const all = await listClusterVolumes(cluster)
  const targets = manifest
    ? await placeSets(cluster, manifest, options, context)
    : [await placeVolume(cluster, all, options, context)]
  const names = targets.flatMap(listNames)
  const copies = requireIdleCopies(cluster.placement, names)
  for (const name of targets.flatMap(({ expected }) => expected.earlier))
    context.err.line(`the set also gets the earlier import ${shortVolumeName(name)}`)
  const consequence = await describeReplacement(cluster, all, targets)
  if (consequence) await consent(consequence)
  else if (copies.length > 0)
    await consent(
      `the copies of ${listVolumes({ volumes: names })} will be replaced; they are kept under other names`,
    )

  const ended = new AbortController()
  try {
    for (const { access, id } of targets) leaseCopies(access, id, ended.signal)
    await fillIncoming({ reader, manifest }, targets, context).catch(async (error: unknown) => {
      await Promise.all(targets.map((target) => discardCopies(target.access, listIncoming(target))))
      fail(error)
    })
    for (const [target, { missing }] of await submitAll(targets, prefix)) {
      if (missing.length > 0) warn(context.err, describeWait(target, missing, prefix))
      else await followTransfer(cluster.local, target.id, context)
    }
    // Only now: without them or the import, the next `up` would begin with an empty volume.
    if (copies.length > 0) await retireCopies(cluster, copies, names)
  } finally {
    ended.abort()
  }
}

const listNames = ({ volumes }: ImportTarget): string[] => volumes.map(({ name }) => name)

const listIncoming = (target: ImportTarget): string[] =>
  listNames(target).map((name) => copyName(name, 'incoming', target.id))

const describeTarget = (target: ImportTarget): string =>
  `${listVolumes({ volumes: listNames(target) })} on ${target.access.name}`

/** Undefined if no data is in the way. */
const describeReplacement = async (
  cluster: VolumeCluster,
  all: readonly ListedVolume[],
  targets: readonly ImportTarget[],
): Promise<string | undefined> => {
  const replaced: string[] = []
  for (const { access, volumes } of targets)
    for (const { name } of volumes) {
      const [current] = matchVolumes(cluster, all, name)
      if (current ? current.state !== 'lost' : await inspectVolumeIfExists(access.docker, name))
        replaced.push(`${shortVolumeName(name)} on ${current?.host ?? access.name}`)
    }
  if (replaced.length === 0) return undefined
  const hosts = [...new Set(targets.map(({ access }) => access.name))].join(', ')
  return `${replaced.join(', ')} will be replaced, and what uses the data restarted on ${hosts}; the present data is kept under another name`
}

const fillIncoming = async (
  { reader, manifest }: OpenedArchive,
  targets: readonly ImportTarget[],
  context: OperationContext,
): Promise<void> => {
  for (const target of targets) {
    const { access, id, volumes } = target
    for (const { name, labels } of volumes)
      await createCopyVolume(access.docker, copyName(name, 'incoming', id), labels)
    await assertReplaceable(access, listNames(target), listIncoming(target))
  }
  const destinations = targets.flatMap(({ access, id, volumes }) =>
    volumes.map(({ name, source }) => ({ access, source, volume: copyName(name, 'incoming', id) })),
  )
  const write = async (name: string | undefined, tar: AsyncIterable<Buffer>): Promise<void> => {
    const destination = destinations.find(({ source }) => source === (name ?? source))
    if (!destination) return
    const { access, volume, source } = destination
    const subject = { volume, ...(name && { prefix: archivedFolder(name) }) }
    const counted = withProgress(tar, `${shortVolumeName(source)}: imported`, context)
    await writeArchive(access, subject, counted, context.signal)
  }
  await (manifest ? splitArchive(reader, manifest, write) : write(undefined, reader.rest()))
  // The transfer may have taken hours, and no set is to be replaced if another cannot be.
  await Promise.all(targets.map(({ submit }) => submit({ dry_run: true })))
}

const submitAll = async (targets: readonly ImportTarget[], prefix: string) => {
  const accepted: [ImportTarget, ImportOutcome][] = []
  const failures: string[] = []
  await Promise.all(
    targets.map((target) =>
      target.submit().then(
        (outcome) => accepted.push([target, outcome]),
        (error: unknown) =>
          failures.push(`import ${describeTarget(target)}: ${describeError(error, prefix)}`),
      ),
    ),
  )
  if (failures.length === 0) return accepted
  const others = accepted.map(([target]) => `the import of ${describeTarget(target)} goes on`)
  throw new CommandError('failed', [...failures, ...others].join('\n'), {
    hint: `see what has been replaced with ${prefix} ps, and repeat the command`,
  })
}

const describeWait = (target: ImportTarget, missing: readonly string[], prefix: string): string =>
  `${describeTarget(target)} is not in use yet: its services also need ${listVolumes({ volumes: missing })}, and start when they have all; next: ${prefix} volume import ${shortVolumeName(missing[0] ?? '')} FILE --on ${target.access.name}`
