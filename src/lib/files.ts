import { execFile } from 'node:child_process'
import { constants, lstatSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { lstat, mkdir, open, readFile, rename, unlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

/**
 * Removes whatever stands at `path`, a folder with all in it too; nothing there is success. The
 * folder may be one that a container we do not trust writes to: Node's own recursive removal goes
 * by path and can be led out of it by a link put in at the right moment, GNU's never follows one.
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
 * Replaces `path` by `text` so that a reader sees the old file or the new one and never a part. The
 * file beside it is opened without following links: the folder may be shared with containers we do
 * not trust. The disk is not waited for, which takes many times as long: what must outlive a crash
 * of the machine is written by `writeLasting`.
 */
export const writeAtomic = async (
  path: string,
  text: string | Buffer,
  mode = 0o644,
  group?: number,
): Promise<void> => {
  await replaceBy(path, mode, async (file) => {
    if (group !== undefined) await file.chown(0, group)
    await file.writeFile(text)
  })
}

/** Saves a value that only root may read, and makes the folder for it. */
export const saveJson = async (path: string, value: unknown): Promise<void> => {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await writeAtomic(path, `${JSON.stringify(value)}\n`, 0o600)
}

/** `writeAtomic`, and on the disk when it resolves: after a crash too, all of it is there. */
export const writeDurable = async (path: string, text: string, mode = 0o644): Promise<void> => {
  await replaceBy(path, mode, async (file) => {
    await file.writeFile(text)
    await file.sync()
  })
  const folder = await open(dirname(path), constants.O_RDONLY)
  await folder.sync().finally(() => folder.close())
}

const replaceBy = async (
  path: string,
  mode: number,
  fill: (file: FileHandle) => Promise<void>,
): Promise<void> => {
  const beside = `${path}.new`
  await removePath(beside)
  const { O_WRONLY, O_CREAT, O_EXCL, O_NOFOLLOW } = constants
  const file = await open(beside, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, mode)
  try {
    // The umask may have taken some of it.
    await file.chmod(mode)
    await fill(file)
  } finally {
    await file.close()
  }
  await rename(beside, path)
}

/** The file's text, or undefined when there is none. */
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
 * `writeAtomic` in a folder that others write to: what they put at `path`, a folder too, makes
 * way; nothing can be renamed over a folder.
 */
export const replaceFile = async (path: string, text: string | Buffer): Promise<void> => {
  const found = await lstat(path).catch(() => undefined)
  if (found?.isDirectory()) await removePath(path)
  await writeAtomic(path, text)
}

/** Two changes within one tick of the kernel's clock have the same time. */
const TICK_MS = 100

type Stamp = { text: string; changedMs: number }

/** Changes with each change of the files: of all times of a file, nobody can set this one. */
const stampOf = (paths: readonly string[]): Stamp => {
  const states = paths.map((path) => lstatSync(path, { bigint: true, throwIfNoEntry: false }))
  const times = states.map((state) => Number(state?.ctimeMs ?? 0))
  const texts = states.map((state) => `${state?.ino} ${state?.ctimeNs} ${state?.size}`)
  return { text: texts.join(), changedMs: Math.max(...times) }
}

/**
 * Spares looking into files that nobody has touched since they were found right. To open and read a small file
 * costs Node a dozen times as much as to ask for its state.
 */
export const createFileChangeGuard = (paths: readonly string[]) => {
  let right: string | undefined
  return {
    /** `look` says whether all was right; it is not called when nothing can have changed. */
    unless: async (look: () => Promise<boolean>, { isNew }: { isNew: boolean }): Promise<void> => {
      const before = stampOf(paths)
      if (!isNew && before.text === right) return
      right = undefined
      const isOld = Date.now() - before.changedMs > TICK_MS
      if ((await look()) && isOld && stampOf(paths).text === before.text) right = before.text
    },
  }
}
