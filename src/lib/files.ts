import { execFile } from 'node:child_process'
import { constants } from 'node:fs'
import {
  type FileHandle,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  unlink,
} from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'

/**
 * Removes a file or a directory tree; a missing path is not an error. An untrusted container may be
 * writing to the directory. Node's recursive removal works by path, so a well-timed symlink could lead
 * it outside; GNU rm never follows one.
 */
export const removePath = async (path: string): Promise<void> => {
  try {
    await unlink(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return
    if (code !== 'EISDIR' && code !== 'EPERM') throw error
    await promisify(execFile)('rm', ['-rf', '--', path], { timeout: 10_000 })
  }
}

/**
 * Replaces `path` so that a reader sees either the old or the new content. The temporary file is opened
 * without following symlinks, because the directory may be shared with untrusted containers. It does
 * not fsync, which takes many times as long: use `writeDurable` for data that must survive a machine crash.
 */
export const writeAtomic = async (
  path: string,
  text: string | Buffer,
  mode = 0o644,
  group?: number,
): Promise<void> => {
  await replaceWithTempFile(path, mode, async (file) => {
    if (group !== undefined) await file.chown(0, group)
    await file.writeFile(text)
  })
}

/** Saves a value that only root may read, creating its directory. */
export const saveJson = async (path: string, value: unknown): Promise<void> => {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await writeAtomic(path, `${JSON.stringify(value)}\n`, 0o600)
}

/** Like `writeAtomic`, but the file is on disk when it resolves. */
export const writeDurable = async (path: string, text: string, mode = 0o644): Promise<void> => {
  await replaceWithTempFile(path, mode, async (file) => {
    await file.writeFile(text)
    await file.sync()
  })
  await syncFolder(dirname(path))
}

export const syncFolder = async (path: string): Promise<void> => {
  const folder = await open(path, constants.O_RDONLY)
  await folder.sync().finally(() => folder.close())
}

const replaceWithTempFile = async (
  path: string,
  mode: number,
  write: (file: FileHandle) => Promise<void>,
): Promise<void> => {
  const tempPath = `${path}.new`
  await removePath(tempPath)
  const { O_WRONLY, O_CREAT, O_EXCL, O_NOFOLLOW } = constants
  const file = await open(tempPath, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, mode)
  try {
    // The umask may have cleared some bits.
    await file.chmod(mode)
    await write(file)
  } finally {
    await file.close()
  }
  await rename(tempPath, path)
}

/** The regular files below `folder`, sorted and relative to it. Node.js 20.11 has no `parentPath`. */
export const listFiles = async (folder: string, below = ''): Promise<string[]> => {
  const files: string[] = []
  for (const entry of await readdir(join(folder, below), { withFileTypes: true })) {
    const path = join(below, entry.name)
    if (entry.isDirectory()) files.push(...(await listFiles(folder, path)))
    else if (entry.isFile()) files.push(path)
  }
  return files.sort()
}

export const readFileIfExists = async (
  path: string,
  encoding: BufferEncoding = 'utf8',
): Promise<string | undefined> => {
  try {
    return await readFile(path, encoding)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

/**
 * Like `writeAtomic`, for a directory that others write to. A directory at `path` is removed first,
 * since a file cannot be renamed over one.
 */
export const replaceFile = async (path: string, text: string | Buffer): Promise<void> => {
  const existing = await lstat(path).catch(() => undefined)
  if (existing?.isDirectory()) await removePath(path)
  await writeAtomic(path, text)
}
