import { createHash } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join, posix, relative } from 'node:path'
import { Readable } from 'node:stream'
import { type Pack, pack } from 'tar-stream'
import { addFile, addText } from '../tar-entries.ts'
import { BUNDLES } from './bundles.ts'

/** A file of the build context: where it is, and its name and mode in the context. */
export type ImageFile = { path: string; name: string; mode: number }

const isPlain = (name: string): boolean =>
  /\/down$|\.cjs$|Dockerfile$|\/(templates|page)\//.test(name)

const filesBelow = async (folder: string): Promise<string[]> => {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile())
  return files.map(({ parentPath, name }) => join(parentPath, name)).sort()
}

/**
 * All that the image is made of but Node's binary, from `root`: a checkout with its bundles, or an
 * installed package. Modes are fixed, whatever umask the files were written under.
 */
export const listImageFiles = async (root: string): Promise<ImageFile[]> => {
  const folders: [from: string, to: string][] = [
    ['image/rootfs', 'rootfs'],
    ['dist/page', 'rootfs/usr/lib/serfnode/dist/page'],
    ['templates', 'rootfs/usr/lib/serfnode/templates'],
  ]
  const below = folders.map(async ([from, to]) => {
    const files = await filesBelow(join(root, from))
    return files.map((path) => ({ path, name: join(to, relative(join(root, from), path)) }))
  })
  const others = Object.keys(BUNDLES).map((name) => `${name}.cjs`)
  return [
    { path: join(root, 'image/Dockerfile'), name: 'Dockerfile' },
    ...others.map((name) => ({ path: join(root, 'dist', name), name })),
    ...(await Promise.all(below)).flat(),
  ].map((file) => ({ ...file, mode: isPlain(file.name) ? 0o644 : 0o755 }))
}

/** One hash over all that goes into an image: same hash, same image. `facts` is what is no file. */
export const hashImageInputs = async (
  files: readonly ImageFile[],
  facts: unknown,
): Promise<string> => {
  const hash = createHash('sha256').update(JSON.stringify(facts))
  for (const { path, name } of files) hash.update(`\n${name}\n`).update(await readFile(path))
  return hash.digest('hex').slice(0, 16)
}

/** The files as the tar that the engine builds from. */
export const packImageFiles = (files: readonly ImageFile[]): Readable => {
  const tar = pack()
  fill(tar, files).then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  )
  return Readable.from(tar)
}

const mtime = new Date(0)

const fill = async (tar: Pack, files: readonly ImageFile[]): Promise<void> => {
  const folders = new Set<string>()
  const addFolder = async (name: string): Promise<void> => {
    if (name === '.' || folders.has(name)) return
    await addFolder(posix.dirname(name))
    folders.add(name)
    await addText(tar, { name, mode: 0o755, type: 'directory', mtime })
  }
  for (const { path, name, mode } of files) {
    await addFolder(posix.dirname(name))
    await addFile(tar, { name, mode, size: (await stat(path)).size, mtime }, path)
  }
}
