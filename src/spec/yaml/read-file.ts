import { open } from 'node:fs/promises'

export const MAX_FILE_BYTES = 1024 * 1024

/**
 * Reads a configuration file, stopping just past `MAX_FILE_BYTES` so that later checks can reject
 * it. Invalid UTF-8 becomes U+FFFD, which they reject too, with its position.
 * @throws the file system's error.
 */
export const readTextFile = async (path: string): Promise<string> => {
  const bytes = await readBytesFile(path)
  return bytes.toString(bytes.length > MAX_FILE_BYTES ? 'latin1' : 'utf8')
}

/** Like `readTextFile`, for binary files. */
export const readBytesFile = async (path: string): Promise<Buffer> => {
  const file = await open(path, 'r')
  try {
    const { size } = await file.stat()
    if (size <= MAX_FILE_BYTES) return await file.readFile()
    const start = Buffer.alloc(MAX_FILE_BYTES + 1)
    const { bytesRead } = await file.read(start, 0, start.length, 0)
    return start.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}

/** Returns the file's text, or a readable reason why it cannot be used. Never throws. */
export const tryReadText = async (
  path: string,
  readFile: (path: string) => Promise<string>,
): Promise<
  | { text: string; problem?: never; isAbsent?: never }
  | { text?: never; problem: string; isAbsent?: boolean }
> => {
  try {
    const text = await readFile(path)
    if (Buffer.byteLength(text) > MAX_FILE_BYTES) return { problem: 'more than 1 MiB' }
    if (/[\0\ufffd]/.test(text)) return { problem: 'it is not UTF-8 text; save it as UTF-8' }
    return { text }
  } catch (error) {
    const isAbsent = (error as NodeJS.ErrnoException).code === 'ENOENT'
    return { problem: describeReadError(error), isAbsent }
  }
}

/** Like `tryReadText`, for binary files. */
export const tryReadBytes = async (
  path: string,
  readBytes: (path: string) => Promise<Buffer>,
): Promise<{ bytes: Buffer; problem?: never } | { bytes?: never; problem: string }> => {
  try {
    const bytes = await readBytes(path)
    return bytes.length > MAX_FILE_BYTES ? { problem: 'more than 1 MiB' } : { bytes }
  } catch (error) {
    return { problem: describeReadError(error) }
  }
}

/** A reader that does not use the disk, such as one for an image, can supply its own `reason`. */
export const describeReadError = (error: unknown): string => {
  const { code = 'unknown reason', reason } = error as NodeJS.ErrnoException & { reason?: string }
  return reason ?? REASONS.get(code) ?? code
}

const REASONS = new Map([
  ['ENOENT', 'no such file'],
  ['EACCES', 'permission denied'],
  ['EISDIR', 'it is a folder'],
  ['ENOTDIR', 'a part of the path is not a folder'],
])
