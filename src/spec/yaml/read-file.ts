import { open } from 'node:fs/promises'

export const MAX_FILE_BYTES = 1024 * 1024

/**
 * The text of a settings file; at most a little more than `MOST_BYTES` is read, which the checks
 * then refuse. What is no UTF-8 becomes U+FFFD, which they refuse too, with its place.
 * @throws the error of the file system.
 */
export const readTextFile = async (path: string): Promise<string> => {
  const bytes = await readBytesFile(path)
  return bytes.toString(bytes.length > MAX_FILE_BYTES ? 'latin1' : 'utf8')
}

/** As `readTextFile`, for a file of any kind. */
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

/** The text, or the reason in words why there is none; never throws. */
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
    return { problem: reasonOf(error), isAbsent }
  }
}

/** As `reading`, for a file of any kind. */
export const tryReadBytes = async (
  path: string,
  readBytes: (path: string) => Promise<Buffer>,
): Promise<{ bytes: Buffer; problem?: never } | { bytes?: never; problem: string }> => {
  try {
    const bytes = await readBytes(path)
    return bytes.length > MAX_FILE_BYTES ? { problem: 'more than 1 MiB' } : { bytes }
  } catch (error) {
    return { problem: reasonOf(error) }
  }
}

/** `reason`: what whoever reads from elsewhere than the disk says for it. */
const reasonOf = (error: unknown): string => {
  const { code = 'unknown reason', reason } = error as NodeJS.ErrnoException & { reason?: string }
  return reason ?? REASONS.get(code) ?? code
}

const REASONS = new Map([
  ['ENOENT', 'no such file'],
  ['EACCES', 'permission denied'],
  ['EISDIR', 'it is a folder'],
  ['ENOTDIR', 'a part of the path is not a folder'],
])
