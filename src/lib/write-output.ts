// Writes a command's result to a destination that the user has named. As with `tar -cf`, a link, pipe
// or device is written through, and a file keeps its owner and mode. Unlike tar, a failure leaves a
// file its earlier content.
import { randomBytes } from 'node:crypto'
import { constants, createReadStream, openSync, type Stats } from 'node:fs'
import { access, lstat, open, rename, rm, stat, writeFile } from 'node:fs/promises'
import { Socket } from 'node:net'
import { dirname, isAbsolute } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { CommandError } from './command-error.ts'
import { syncFolder } from './files.ts'
import type { Screen } from './terminal/screen.ts'

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>
type Output = { chunks: Chunks; path: string; mode: number; signal: AbortSignal }

/** `-` is standard output, and `mode` that of a new file. It reads `chunks` only once it can write. */
export const writeOutput = async (
  chunks: Chunks,
  destination: string,
  { out, cwd, signal }: { out: Screen; cwd: string; signal: AbortSignal },
  mode = 0o666,
): Promise<void> => {
  if (destination === '-') {
    for await (const chunk of chunks) await out.pass(chunk)
    return
  }
  // `resolve` would drop a final slash, and take `link/..` for the current folder.
  const path = isAbsolute(destination) ? destination : `${cwd}/${destination}`
  const output = { chunks, path, mode, signal }
  const entry = await lstat(path).catch(() => undefined)
  const target = await stat(path).catch(() => undefined)
  try {
    if (target?.isFIFO()) await writeToPipe(output)
    else if (!(isReplaceable(entry) && (await replace(output, entry)))) await writeInPlace(output)
  } catch (cause) {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause
    throw new CommandError('failed', `cannot write ${path}`, { cause })
  }
}

/** Whether the name is free, or the only one of a plain file. */
export const isReplaceable = (entry: Stats | undefined): boolean =>
  !entry || (entry.isFile() && entry.nlink === 1)

/** Writes beside the file, and renames. False, with `chunks` unread, if that would not be the same. */
const replace = async (output: Output, old: Stats | undefined): Promise<boolean> => {
  const { chunks, path, mode, signal } = output
  const partial = `${path}.${randomBytes(4).toString('hex')}.partial`
  const file = await open(partial, 'wx', old ? 0o600 : mode).catch(() => undefined)
  if (!file) return false
  try {
    const resemble = async ({ uid, gid, mode, dev }: Stats): Promise<boolean> => {
      await access(path, constants.W_OK)
      await file.chown(uid, gid)
      await file.chmod(mode)
      return (await file.stat()).dev === dev
    }
    if (old && !(await resemble(old).catch(() => false))) return false
    await writeFile(file, chunks, { signal })
    await file.sync()
    await rename(partial, path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EBUSY') throw error
      // The file is a mount point.
      return writeInPlace({ ...output, chunks: createReadStream(partial) })
    })
    // A folder that takes files need not be readable.
    await syncFolder(dirname(path)).catch(() => {})
    return true
  } finally {
    await file.close().finally(() => rm(partial, { force: true }))
  }
}

/** Appends, and moves the new content to the start once it is complete. That needs no second file. */
const writeInPlace = async ({ chunks, path, mode, signal }: Output): Promise<void> => {
  const isFile = (await stat(path).catch(() => undefined))?.isFile()
  // Opened now, since the name may lead elsewhere by then. A file that cannot be read is truncated.
  const front = isFile ? await open(path, 'r+').catch(() => undefined) : undefined
  const file = await open(path, front ? 'a' : 'w', mode)
  try {
    const old = await file.stat()
    try {
      await writeFile(file, chunks, { signal })
      if (!old.isCharacterDevice()) await file.sync()
    } catch (error) {
      if (old.isFile()) await file.truncate(old.size)
      throw error
    }
    if (!front || old.size === 0) return
    await writeFile(
      front,
      createReadStream('', { fd: front.fd, start: old.size, autoClose: false }),
    )
    await file.truncate((await file.stat()).size - old.size)
    await file.sync()
  } finally {
    await Promise.all([file.close(), front?.close()])
  }
}

/** It never blocks: a thread that waits for the reader would keep Ctrl-C from ending the process. */
const writeToPipe = async ({ chunks, path, signal }: Output): Promise<void> => {
  for (; ; await delay(50, undefined, { signal })) {
    try {
      const fd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK)
      return await pipeline(chunks, new Socket({ fd, readable: false }), { signal })
    } catch (error) {
      // ENXIO: it has no reader yet.
      if ((error as NodeJS.ErrnoException).code !== 'ENXIO') throw error
    }
  }
}
