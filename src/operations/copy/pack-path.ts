import { lstat, readdir, readlink } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { type Pack, pack } from 'tar-stream'
import { addFile, addText } from '../tar-entries.ts'

type OnSkip = (path: string) => void

const addContents = async (
  tar: Pack,
  path: string,
  prefix: string,
  onSkip: OnSkip,
): Promise<void> => {
  for (const child of (await readdir(path)).sort())
    await addPath(tar, `${path}/${child}`, `${prefix}${child}`, onSkip)
}

const addPath = async (tar: Pack, path: string, name: string, onSkip: OnSkip): Promise<void> => {
  const stats = await lstat(path)
  const { uid, gid, mtime, size } = stats
  const header = { name, uid, gid, mtime, mode: stats.mode & 0o7777 }
  if (stats.isFile()) return addFile(tar, { ...header, size }, path)
  if (stats.isSymbolicLink())
    return addText(tar, { ...header, type: 'symlink', linkname: await readlink(path) })
  if (!stats.isDirectory()) return onSkip(path)
  await addText(tar, { ...header, type: 'directory' })
  await addContents(tar, path, `${name}/`, onSkip)
}

/**
 * Packs `path` into a tar archive as `name`, or only its contents if there is no name. Calls `onSkip`
 * for each socket, device and named pipe. An unreadable file destroys the stream with that error.
 */
export const packPath = (path: string, name: string | undefined, onSkip: OnSkip): Readable => {
  const tar = pack()
  const adding =
    name === undefined ? addContents(tar, path, '', onSkip) : addPath(tar, path, name, onSkip)
  adding.then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  )
  return Readable.from(tar)
}
