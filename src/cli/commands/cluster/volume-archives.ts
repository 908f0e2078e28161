// `serfnode volume export` and `volume import`.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createReadStream, createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { findHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { findProjectQuietly } from '../../../operations/containers/replicas.ts'
import { startHost } from '../../../operations/hosts/host-node.ts'
import { requireConsent } from '../../../operations/streams/confirm.ts'
import { readArchive, writeArchive } from '../../../operations/volumes/archives.ts'
import { followTransfer } from '../../../operations/volumes/follow-transfer.ts'
import {
  type HostAccess,
  openHostAccess,
  openVolumeCluster,
} from '../../../operations/volumes/host-access.ts'
import {
  type ListedVolume,
  listClusterVolumes,
  matchVolumes,
  requireVolume,
} from '../../../operations/volumes/volume-listing.ts'
import {
  createCopyVolume,
  findVolume,
  removeWithHelpers,
} from '../../../runtime/volumes/copies/copy-volumes.ts'
import { assertReplaceable } from '../../../runtime/volumes/copies/move-volumes.ts'
import { findStandbyCopy } from '../../../runtime/volumes/copies/standby-copies.ts'
import {
  copyName,
  parseCopyName,
  toTransferId,
  VOLUME_NAME_PATTERN,
} from '../../../spec/service/volume-copies.ts'
import { formatSize } from '../../../spec/units.ts'
import { argument, type CommandContext, defineCommand, option } from '../../command.ts'

async function* withProgress(
  chunks: AsyncIterable<Uint8Array>,
  verb: string,
  { err }: CommandContext,
) {
  const progress = createProgress(err)
  const intervalMs = progress.rewrites ? 200 : 10_000
  let [bytes, shownAt] = [0, performance.now()]
  try {
    for await (const chunk of chunks) {
      bytes += chunk.length
      yield chunk
      if (performance.now() - shownAt < intervalMs) continue
      shownAt = performance.now()
      progress.update(`${verb} ${formatSize(bytes)}`)
    }
  } finally {
    progress.done()
  }
}

/** `volume ls` lists what could not be removed. */
const discard = ({ docker }: HostAccess, name: string): Promise<void> =>
  removeWithHelpers(docker, name).catch(() => {})

async function* exportVolume(
  access: HostAccess,
  { name, state, copy_of }: ListedVolume,
  context: CommandContext,
) {
  const { signal, err } = context
  if (state === 'stage' || state === 'incoming' || state === 'export')
    throw new CommandError('conflict', `${name} may be incomplete`, {
      hint: `export ${copy_of} instead`,
    })
  if (!(await findVolume(access.docker, name)))
    throw new CommandError('not-found', `${name} is gone from ${access.name}`)
  if (copy_of) {
    const folder = state === 'superseded' ? '' : await findStandbyCopy(access, [name])
    if (folder === undefined) throw new CommandError('conflict', `${name} has no complete copy`)
    return yield* readArchive(access, name, `${folder}`, signal)
  }
  err.line(printable(`making a consistent copy of ${name} on ${access.name}`))
  const snapshot = copyName(name, 'export', await access.request('snapshot', { volume: name }))
  try {
    yield* readArchive(access, snapshot, '', signal)
  } finally {
    await discard(access, snapshot)
  }
}

/** An earlier archive of that name stays until this one is complete. */
const saveArchive = async (archive: AsyncIterable<Uint8Array>, path: string): Promise<void> => {
  const partial = `${path}.partial`
  const file = createWriteStream(partial, { mode: 0o600, flush: true })
  // Before any service is paused.
  await once(file, 'open').catch((error: unknown) => {
    throw new CommandError('failed', `cannot write ${path}: ${describeError(error)}`)
  })
  try {
    await pipeline(archive, file)
    await rename(partial, path)
  } finally {
    await rm(partial, { force: true })
  }
}

export const volumeExport = defineCommand<{ name: string; output?: string; on?: string }>({
  summary: 'write a consistent tar archive of a volume on any host',
  description:
    'Its host first makes a copy, for which it needs room. The services are paused for the last changes, unless the standby of the volume says otherwise. See docs/guides/backups.md.',
  arguments: [argument('<name>', 'the volume, as serfnode volume ls names it')],
  options: [
    option('-o, --output <file>', 'default: standard output'),
    option('--on <host>', 'its host, if several have one of that name'),
  ],
  examples: [['serfnode volume export shop_data -o shop.tar', 'while the shop runs']],
  runsIn: 'anywhere',
  run: async ({ name, output = '-', on }, context) => {
    if (output === '-' && context.out.isTty)
      throw new CommandError('usage', 'an archive is not for a terminal', {
        hint: 'give --output FILE, or redirect it',
      })
    const cluster = await openVolumeCluster(context)
    const volume = await requireVolume(cluster, name, on)
    const archive = withProgress(
      exportVolume(await openHostAccess(cluster, volume.host_id), volume, context),
      'exported',
      context,
    )
    if (output === '-') for await (const chunk of archive) await context.out.pass(chunk)
    else await saveArchive(archive, resolve(context.cwd, output))
    return 0
  },
})

/** Those of the volume that it replaces, or else those by which Compose knows its volumes. Undefined for an unknown name. */
const findLabels = async (
  access: HostAccess,
  name: string,
  context: CommandContext,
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

export const volumeImport = defineCommand<{
  name: string
  file?: string
  on?: string
  yes?: boolean
}>({
  summary: 'fill a volume on any host from a tar archive',
  description:
    'Nothing changes until the whole archive has arrived. Then the services of the volume are restarted on the new data, and the old data is kept under another name. See docs/guides/backups.md.',
  arguments: [
    argument('<name>', 'the volume, such as shop_data'),
    argument('[file]', 'a tar archive, which may be gzipped; default: standard input'),
  ],
  options: [
    option('--on <host>', 'default: the host that has the volume, or else this one'),
    option('-y, --yes', 'do not ask before replacing a volume'),
  ],
  examples: [['serfnode volume import shop_data shop.tar', 'restore a backup']],
  runsIn: 'anywhere',
  run: async ({ name: given, file = '-', on, yes }, context) => {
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
    if (!yes && (current ? current.state !== 'lost' : await findVolume(access.docker, volume))) {
      const consequence = `${given} on ${current?.host ?? access.name} will be replaced, and what uses it restarted; its present data is kept under another name`
      await requireConsent(consequence, `serfnode ${context.argv.join(' ')}`, context)
    }
    const incoming = copyName(volume, 'incoming', id)
    await createCopyVolume(access.docker, incoming, labels ?? {})
    try {
      await assertReplaceable(access, [volume], [incoming])
      const archive = file === '-' ? context.stdin : readFileLazily(resolve(context.cwd, file))
      await writeArchive(
        access,
        incoming,
        withProgress(archive, 'imported', context),
        context.signal,
      )
    } catch (error) {
      await discard(access, incoming)
      throw new CommandError('failed', `import ${given}: ${describeError(error)}`, {
        hint: 'nothing was changed',
      })
    }
    await followTransfer(cluster.local, await access.request('import', { volume, id }), context)
    return 0
  },
})
