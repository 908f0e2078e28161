// Unpacks an archive from a container, which is not trusted. Nothing is written outside the
// target: names cannot climb, no symlink is followed, and hard links lead only to the archive's own
// files. No device is created, and no file gets a setuid or setgid bit.

import { randomUUID } from 'node:crypto'
import type { Stats } from 'node:fs'
import {
  chmod,
  lchown,
  link,
  lstat,
  lutimes,
  mkdir,
  rename,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import type { Readable } from 'node:stream'
import { extract, type Header } from 'tar-stream'
import { CommandError } from '../../lib/command-error.ts'
import type { CopyTarget } from './plan-copy.ts'

export type ExtractOptions = {
  /** Whether the archive is of a file system's root, which need not have an entry. */
  isRoot: boolean
  keepsOwners: boolean
  /** Told of devices and named pipes. */
  onSkip(name: string): void
}

const refuse = (name: string, reason: string): CommandError =>
  new CommandError('failed', `unpack ${name}: ${reason}`)

const toSegments = (name: string): string[] =>
  name.split('/').filter((segment) => segment !== '' && segment !== '.')

/** Where an entry goes, given the segments of the copied path's own entry. */
const toLocalPath = (name: string, root: readonly string[], target: CopyTarget): string => {
  const segments = toSegments(name)
  const isBelowRoot = root.every((segment, index) => segments[index] === segment)
  if (!isBelowRoot || segments.includes('..')) throw refuse(name, 'it is outside the copied path')
  return resolve(target.folder, target.name ?? '', ...segments.slice(root.length))
}

export const lstatIfExists = (path: string): Promise<Stats | undefined> =>
  lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })

/** Writes entries below `top`, through real folders only. A folder is never replaced. */
const createWriter = (top: string) => {
  const folders = new Set([top])
  const files = new Set<string>()

  const ensureFolder = async (path: string): Promise<void> => {
    if (folders.has(path)) return
    await ensureFolder(dirname(path))
    const existing = await lstatIfExists(path)
    if (existing && !existing.isDirectory()) throw refuse(path, 'it exists and is not a folder')
    if (!existing) await mkdir(path)
    folders.add(path)
  }

  const assertNoFolder = async (path: string): Promise<void> => {
    if (path !== top) await ensureFolder(dirname(path))
    const existing = await lstatIfExists(path)
    if (path === top || existing?.isDirectory()) throw refuse(path, 'it exists and is a folder')
  }
  const makeRoom = (path: string) => assertNoFolder(path).then(() => rm(path, { force: true }))

  return {
    folder: ensureFolder,
    file: async (path: string, content: AsyncIterable<unknown>): Promise<void> => {
      await assertNoFolder(path)
      // An earlier file stays until this one is complete.
      const partial = `${dirname(path)}/.serfnode-${randomUUID()}`
      await writeFile(partial, content as Readable, { flag: 'wx', mode: 0o600 })
        .then(() => rename(partial, path))
        .finally(() => rm(partial, { force: true }))
      files.add(path)
    },
    symlink: async (path: string, target: string): Promise<void> => {
      await makeRoom(path)
      await symlink(target, path)
    },
    hardLink: async (path: string, original: string): Promise<void> => {
      if (!files.has(original) || !(await lstat(original)).isFile())
        throw refuse(path, 'it is a hard link to no file of the archive')
      await makeRoom(path)
      await link(original, path)
    },
  }
}

const setAttributes = async (path: string, header: Header, keepsOwners: boolean): Promise<void> => {
  const { type, mode = 0o644, uid = 0, gid = 0, mtime } = header
  if (keepsOwners) await lchown(path, uid, gid)
  if (type !== 'symlink') await chmod(path, mode & 0o1777)
  if (mtime) await lutimes(path, mtime, mtime)
}

/** Unpacks the archive of one path, whose own entry comes first. `target.folder` must exist. */
export const extractArchive = async (
  archive: Readable,
  target: CopyTarget,
  { isRoot, keepsOwners, onSkip }: ExtractOptions,
): Promise<void> => {
  const top = resolve(target.folder)
  const writer = createWriter(top)
  const folders: [path: string, header: Header][] = []
  const entries = extract()
  archive.on('error', (error) => entries.destroy(error)).pipe(entries)
  let root: string[] | undefined = isRoot ? [] : undefined
  try {
    for await (const entry of entries) {
      const { header } = entry
      const { name, type } = header
      root ??= toSegments(name)
      const path = toLocalPath(name, root, target)
      const linkname = header.linkname ?? ''
      if (type === 'directory') {
        await writer.folder(path)
        if (path !== top) folders.push([path, header])
      } else if (type === 'link') await writer.hardLink(path, toLocalPath(linkname, root, target))
      else if (type === 'file' || type === 'symlink') {
        await (type === 'file' ? writer.file(path, entry) : writer.symlink(path, linkname))
        await setAttributes(path, header, keepsOwners)
      } else onSkip(name)
      entry.resume()
    }
  } catch (error) {
    throw archive.errored ?? error
  } finally {
    archive.destroy()
  }
  // Last, because a folder may be read-only, and writing into it changes its time.
  for (const [path, header] of folders.reverse()) await setAttributes(path, header, keepsOwners)
}
