// Describes a file or folder. The same code runs on a laptop and on the hosts, so hashes agree.
import { createHash, type Hash } from 'node:crypto'
import {
  closeSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  type Stats,
  statSync,
} from 'node:fs'

export const COPY_LIMITS = { bytes: 500_000_000, files: 100_000 }

export type PathScan = {
  type: 'missing' | 'file' | 'folder' | 'other'
  /** It is no folder, or has more in it than folders and placeholders. */
  hasContent: boolean
  /** Of names, content, modes and links. Times do not count, since each checkout has its own. */
  hash?: string | undefined
  bytes?: number | undefined
  files?: number | undefined
  isTooLarge?: boolean | undefined
  /** It has a socket, device or named pipe, which the hash leaves out. */
  hasSpecialFile?: boolean | undefined
  /** Others than root have access. Only the probe of a host says so. */
  isOpen?: boolean | undefined
  /** Why it could not be read. */
  error?: string | undefined
}

export const MISSING: PathScan = { type: 'missing', hasContent: false }

/** With the mode 0755, as the engine creates one. */
export const EMPTY_FOLDER_HASH = '11be7c9d6e951b2a2644cc386f2acbe5'

/** They keep an empty folder in Git, or come from a file manager. */
const PLACEHOLDER = /\/\.(gitkeep|keep|gitignore|DS_Store)$/
const SLASH = Buffer.from('/')

/** Paths are bytes, since a name need not be valid UTF-8. */
type Entry = { path: Buffer; stats: Stats }

/** Follows a link only at `root` itself, as a mount does. */
export const scanPath = (root: string, hashes: boolean, limits = COPY_LIMITS): PathScan => {
  let type: PathScan['type'] = 'missing'
  try {
    const top = { path: Buffer.from(root), stats: statSync(root) }
    type = top.stats.isDirectory() ? 'folder' : top.stats.isFile() ? 'file' : 'other'
    const hasContent = type !== 'folder' || hasFiles(top)
    return { type, hasContent, ...(hashes && type !== 'other' && measure(top, limits)) }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (type === 'missing' && (code === 'ENOENT' || code === 'ENOTDIR')) return MISSING
    return { type: type === 'missing' ? 'other' : type, hasContent: true, error: message }
  }
}

function* walk(entry: Entry): Generator<Entry> {
  yield entry
  if (!entry.stats.isDirectory()) return
  for (const name of readdirSync(entry.path, 'buffer').sort(Buffer.compare)) {
    const path = Buffer.concat([entry.path, SLASH, name])
    yield* walk({ path, stats: lstatSync(path) })
  }
}

const hasFiles = (top: Entry): boolean => {
  for (const { path, stats } of walk(top))
    if (!stats.isDirectory() && !PLACEHOLDER.test(path.toString())) return true
  return false
}

/** Reads no file until it knows that all are within the limits. */
const measure = (top: Entry, limits: typeof COPY_LIMITS): Partial<PathScan> => {
  const entries: Entry[] = []
  let [bytes, files, hasSpecialFile] = [0, 0, false]
  for (const entry of walk(top)) {
    const { stats } = entry
    if (stats.isFile()) bytes += stats.size
    if (!stats.isDirectory()) files += 1
    if (bytes > limits.bytes || files > limits.files) return { isTooLarge: true }
    if (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink()) entries.push(entry)
    else hasSpecialFile = true
  }
  const [hash, buffer] = [createHash('sha256'), Buffer.allocUnsafe(1 << 20)]
  for (const { path, stats } of entries) {
    hash.update(path.subarray(top.path.length)).update('\0')
    if (stats.isSymbolicLink()) hash.update('link\0').update(readlinkSync(path, 'buffer'))
    else hash.update(describeAccess(stats))
    if (stats.isFile()) addContent(hash.update(` ${stats.size}\0`), path, buffer)
    hash.update('\0')
  }
  return {
    hash: hash.digest('hex').slice(0, 32),
    bytes,
    files,
    ...(hasSpecialFile && { hasSpecialFile }),
  }
}

/** The owner counts only where it decides who may read, since colleagues have different ids. */
const describeAccess = ({ mode, uid, gid }: Stats): string =>
  mode & 0o004 ? `${mode}` : `${mode} ${uid}:${gid}`

const addContent = (hash: Hash, path: Buffer, buffer: Buffer): void => {
  const file = openSync(path, 'r')
  try {
    for (let size = readSync(file, buffer); size > 0; size = readSync(file, buffer))
      hash.update(buffer.subarray(0, size))
  } finally {
    closeSync(file)
  }
}
