import { constants } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { OutputError } from './output.ts'

/** Larger than any real hosts file or resolv.conf. A larger file is left untouched. */
const MAX_BYTES = 16 * 1024 * 1024

/**
 * Changes the file at `path` to `transform(text)` in place. /etc/hosts in a container is a bind
 * mount, so it cannot be replaced by a rename, and it may be read at any moment, so it is never
 * truncated first. Only the differing bytes are written, in one write. Text is latin1, so foreign
 * content survives byte for byte. Throws if the file is not a regular file, cannot be written, or
 * keeps changing.
 */
export const writeInPlace = async (
  path: string,
  transform: (text: string) => string,
): Promise<void> => {
  // O_NONBLOCK: a FIFO at this path must not block the agent.
  const { O_RDWR, O_NOFOLLOW, O_NONBLOCK } = constants
  const file = await open(path, O_RDWR | O_NOFOLLOW | O_NONBLOCK)
  try {
    for (let attempt = 0; attempt < 3; attempt++) {
      const before = await statChecked(file, path)
      const current = await readAll(file, Number(before.size))
      const next = transform(current)
      if (next === current) return
      const after = await statChecked(file, path)
      if (after.mtimeNs !== before.mtimeNs || after.size !== before.size) continue
      await replace(file, current, next)
      if ((await readAll(file, next.length)) === next) return
    }
    throw new OutputError('not-written', `write ${path}: another program keeps changing it`, {
      retryable: true,
    })
  } finally {
    await file.close()
  }
}

const statChecked = async (file: FileHandle, path: string) => {
  const stats = await file.stat({ bigint: true })
  if (stats.isFile() && stats.size <= MAX_BYTES) return stats
  const reason = stats.isFile() ? `too large (${stats.size} bytes)` : 'not a plain file'
  throw new OutputError('not-written', `write ${path}: ${reason}`, { retryable: true })
}

const replace = async (file: FileHandle, current: string, next: string): Promise<void> => {
  const length = Math.max(current.length, next.length)
  // Grow the file first, with blank lines: on a full disk this fails while the old text is intact.
  if (next.length > current.length) {
    await writeAt(file, '\n'.repeat(next.length - current.length), current.length).catch(
      async (error) => {
        await file.truncate(current.length)
        throw error
      },
    )
  }
  const [oldText, newText] = [current.padEnd(length, '\n'), next.padEnd(length, '\n')]
  const from = findLargest(length, (n) => oldText.slice(0, n) === newText.slice(0, n))
  const to =
    length -
    findLargest(length - from, (n) => oldText.slice(length - n) === newText.slice(length - n))
  await writeAt(file, newText.slice(from, to), from)
  if (next.length < length) await file.truncate(next.length)
}

/** Binary search for the largest n up to `limit` that satisfies a monotonic predicate. */
const findLargest = (limit: number, holds: (n: number) => boolean): number => {
  let [low, high] = [0, limit]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (holds(middle)) low = middle
    else high = middle - 1
  }
  return low
}

const writeAt = async (file: FileHandle, text: string, position: number): Promise<void> => {
  const bytes = Buffer.from(text, 'latin1')
  for (let done = 0; done < bytes.length; ) {
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten
  }
}

// Reads one byte more than expected, to notice a file that has grown.
const readAll = async (file: FileHandle, size: number): Promise<string> => {
  const bytes = Buffer.alloc(size + 1)
  let done = 0
  for (let read = -1; read !== 0 && done < bytes.length; done += read) {
    read = (await file.read(bytes, done, bytes.length - done, done)).bytesRead
  }
  return bytes.toString('latin1', 0, done)
}
