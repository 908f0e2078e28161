import { constants } from 'node:fs'
import { open } from 'node:fs/promises'

/**
 * Whether `path` is a regular file that holds exactly `text`. Children can write to its folder, so no
 * link is followed, a FIFO does not block, and no more than `text.length` is read.
 */
export const hasContent = async (path: string, text: Buffer): Promise<boolean> => {
  const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants
  const file = await open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK).catch(() => undefined)
  // The caller rewrites a file that cannot be opened, and that write reports any problem.
  if (!file) return false
  try {
    const stats = await file.stat()
    if (!stats.isFile() || stats.size !== text.length) return false
    const content = Buffer.allocUnsafe(text.length)
    const { bytesRead } = await file.read(content, 0, content.length, 0)
    return bytesRead === text.length && content.equals(text)
  } finally {
    await file.close()
  }
}
