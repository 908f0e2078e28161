import { realpath, stat } from 'node:fs/promises'
import { isAbsolute, posix } from 'node:path'
import { addAbortSignal, PassThrough, Readable } from 'node:stream'
import { CommandError } from '../../lib/command-error.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { isReplaceable, writeOutput } from '../../lib/write-output.ts'
import type { ReplicaContainer } from '../containers/replicas.ts'
import type { StreamingContext } from '../context.ts'
import { createTarReader, requireWholeTar } from '../volumes/archives/tar-reader.ts'
import { extractArchive, lstatIfExists } from './extract-archive.ts'
import { packPath } from './pack-path.ts'
import { type CopyEnd, planCopy } from './plan-copy.ts'

export type CopyRequest = {
  /** Either may be `-` if it is local. */
  source: string
  destination: string
  archive?: boolean | undefined
  followLink?: boolean | undefined
}

type Container = Pick<ReplicaContainer, 'docker' | 'containerId' | 'container'>

const statInContainer = async (
  container: Container,
  path: string,
  follows: boolean,
): Promise<CopyEnd> => {
  const found = await container.docker.statPath(container.containerId, path)
  return follows && found?.type === 'symlink'
    ? statInContainer(container, posix.resolve(posix.dirname(path), found.target), false)
    : { path, type: found?.type }
}

const statLocally = async (path: string, follows: boolean): Promise<CopyEnd> => {
  const stats = await lstatIfExists(path)
  if (!stats) return { path, type: undefined }
  if (stats.isSymbolicLink())
    return follows ? statLocally(await realpath(path), false) : { path, type: 'symlink' }
  return { path, type: stats.isDirectory() ? 'directory' : stats.isFile() ? 'file' : 'other' }
}

/** A link, pipe or device, which must not be replaced. */
const isWrittenThrough = async (path: string): Promise<boolean> =>
  !isReplaceable(await lstatIfExists(path)) && !(await stat(path).catch(() => {}))?.isDirectory()

/** The content of the archive of one file. */
async function* readContent(archive: Readable): AsyncGenerator<Buffer> {
  const reader = createTarReader(archive)
  const entry = await reader.next()
  if (entry) yield* reader.content(entry, { isPadded: false })
}

/** Keeps a final `/` or `/.`, which have a meaning. */
const toAbsolute = (path: string, cwd: string): string =>
  isAbsolute(path) ? path : `${cwd}/${path}`

const warnSkipped =
  ({ err }: StreamingContext) =>
  (name: string): void =>
    warn(err, `${name} is skipped: it is no file, folder or link`)

const noFolderError = (folder: string): CommandError =>
  new CommandError('not-found', `copy into ${folder}: there is no such folder`)

export const copyFromContainer = async (
  container: Container,
  { source, destination, archive = false, followLink = false }: CopyRequest,
  context: StreamingContext,
): Promise<void> => {
  const { cwd, signal } = context
  const { path, type } = await statInContainer(container, source, followLink)
  if (!type) throw new CommandError('not-found', `${container.container} has no ${path}`)
  const open = async (): Promise<Readable> => {
    const tar = await container.docker.getArchive(container.containerId, path)
    return Readable.from(requireWholeTar(addAbortSignal(signal, tar)), { objectMode: false })
  }
  if (destination === '-') return writeOutput(await open(), '-', context)
  const local = toAbsolute(destination, cwd)
  if (type === 'file' && (await isWrittenThrough(local)))
    return writeOutput(readContent(await open()), local, context, 0o600)
  const target = planCopy({ path: source, type }, await statLocally(local, true))
  const folder = await statLocally(target.folder, true)
  if (folder.type !== 'directory') throw noFolderError(target.folder)
  await extractArchive(
    await open(),
    { ...target, folder: await realpath(folder.path) },
    {
      isRoot: posix.resolve(path) === '/',
      // Only root may give files away.
      keepsOwners: archive && process.getuid?.() === 0,
      onSkip: warnSkipped(context),
    },
  )
}

/** Copies to all at once, so that stdin is read only once. */
export const copyToContainers = async (
  containers: readonly Container[],
  { source, destination, archive = false, followLink = false }: CopyRequest,
  context: StreamingContext,
): Promise<void> => {
  const { stdin, cwd, signal } = context
  const path = toAbsolute(source, cwd)
  const local = source === '-' ? undefined : await statLocally(path, followLink)
  const plans = await Promise.all(
    containers.map(async (container) => {
      const end = await statInContainer(container, destination, true)
      const target = local ? planCopy({ path, type: local.type }, end) : { folder: end.path }
      const folder =
        target.folder === end.path ? end : await statInContainer(container, target.folder, true)
      if (folder.type !== 'directory')
        throw noFolderError(`${container.container}:${target.folder}`)
      return { ...container, ...target, folder: folder.path }
    }),
  )
  const input = local ? undefined : Readable.from(stdin).setMaxListeners(0)
  await Promise.all(
    plans.map(({ docker, containerId, folder, name }) => {
      const tar =
        input?.pipe(new PassThrough()) ?? packPath(local!.path, name, warnSkipped(context))
      return docker.putArchive(containerId, folder, addAbortSignal(signal, tar), {
        copyUIDGID: archive,
      })
    }),
  )
}
