import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join, posix } from 'node:path'
import type { Readable } from 'node:stream'
import type { Pack } from 'tar-stream'
import { listFiles } from '../../lib/files.ts'
import { addFile, addText, packWith } from '../tar-entries.ts'
import { BUNDLES } from './bundles.ts'
import type { NodeRuntimeFiles } from './node-runtime.ts'

/** A file of the build context: its local `path`, and its `name` and `mode` in the context. */
type ImageFile = { path: string; name: string; mode: number }

const DOC_DIR = 'rootfs/usr/share/doc'
const LICENSES = ['LICENSE', 'dist/THIRD-PARTY-LICENSES']

const isNonExecutable = (name: string): boolean =>
  /\/down$|\.cjs$|Dockerfile$|\/(templates|recipes|workflows|page|doc)\//.test(name)

const isBundle = (file: string): boolean =>
  file.endsWith('.cjs') && Object.hasOwn(BUNDLES, file.replace(/(\.bundle)?\.cjs$/, ''))

/** The Finder's files would make a clone on macOS look like a changed build. */
const isFromFinder = (file: string): boolean => posix.basename(file) === '.DS_Store'

/**
 * Lists the image's files, except those of Node.js. `root` is a checkout with its bundles, or an
 * installed package. Modes are fixed so that the image does not depend on the umask.
 */
export const listImageFiles = async (root: string): Promise<ImageFile[]> => {
  const folders: [from: string, to: string][] = [
    ['image/rootfs', 'rootfs'],
    ['dist/page', 'rootfs/usr/lib/serfnode/dist/page'],
    ['templates', 'rootfs/usr/lib/serfnode/templates'],
    ['recipes', 'rootfs/usr/lib/serfnode/recipes'],
    ['workflows', 'rootfs/usr/lib/serfnode/workflows'],
  ]
  const folderFiles = folders.map(async ([from, to]) => {
    const files = (await listFiles(join(root, from))).filter((file) => !isFromFinder(file))
    return files.map((file) => ({ path: join(root, from, file), name: join(to, file) }))
  })
  const bundles = (await readdir(join(root, 'dist'))).filter(isBundle).sort()
  return [
    { path: join(root, 'image/Dockerfile'), name: 'Dockerfile' },
    ...LICENSES.map((file) => ({
      path: join(root, file),
      name: `${DOC_DIR}/serfnode/${posix.basename(file)}`,
    })),
    ...bundles.map((name) => ({ path: join(root, 'dist', name), name })),
    ...(await Promise.all(folderFiles)).flat(),
  ].map((file) => ({ ...file, mode: isNonExecutable(file.name) ? 0o644 : 0o755 }))
}

export const listNodeFiles = ({ binary, license }: NodeRuntimeFiles): ImageFile[] => [
  { path: binary, name: 'node', mode: 0o755 },
  { path: license, name: `${DOC_DIR}/node/LICENSE`, mode: 0o644 },
]

/** Hashes everything that goes into an image. `metadata` holds the inputs that are not files. */
export const hashImageInputs = async (
  files: readonly ImageFile[],
  metadata: unknown,
): Promise<string> => {
  const hash = createHash('sha256').update(JSON.stringify(metadata))
  // Every `up` waits for this, and many small files are read faster without the thread pool.
  for (const { name, path } of files) hash.update(`\n${name}\n`).update(readFileSync(path))
  return hash.digest('hex').slice(0, 16)
}

/** Packs the files as a build context. */
export const packImageFiles = (files: readonly ImageFile[]): Readable =>
  packWith((tar) => addEntries(tar, files))

const mtime = new Date(0)

const addEntries = async (tar: Pack, files: readonly ImageFile[]): Promise<void> => {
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
