// Lists the files of a build context, for the tar of the classic builder and for BuildKit's session.
import { createReadStream } from 'node:fs'
import { lstat, readdir, readlink, realpath } from 'node:fs/promises'
import { join, posix } from 'node:path'
import dockerignore from '@balena/dockerignore'
import type { FolderEntry, SharedFolder } from '../../drivers/docker/buildkit/file-sync.ts'
import { readFileIfExists } from '../../lib/files.ts'

export const IGNORE_FILE = '.dockerignore'

type ContextFilter = {
  /** The text of a .dockerignore. */
  rules: string
  /** Files to list even if the rules exclude them. */
  always?: readonly string[]
  /** If there are any: the only paths to list, with their parents and content. */
  only?: readonly string[]
}

export const readIgnoreRules = async (dir: string): Promise<string> =>
  (await readFileIfExists(join(dir, IGNORE_FILE))) ?? ''

const isWithin = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`)

export const byBytes = (a: string, b: string): number =>
  Buffer.compare(Buffer.from(a), Buffer.from(b))

/** Undefined for sockets and devices, which Docker's client skips too. */
const readEntry = async (dir: string, path: string): Promise<FolderEntry | undefined> => {
  const file = join(dir, path)
  const stat = await lstat(file)
  const common = { path, mode: stat.mode & 0o7777, mtime: stat.mtime }
  if (stat.isDirectory()) return { ...common, type: 'directory' }
  if (stat.isSymbolicLink()) return { ...common, type: 'symlink', target: await readlink(file) }
  if (!stat.isFile()) return undefined
  return { ...common, type: 'file', size: stat.size, read: () => createReadStream(file) }
}

/** Yields the entries of `dir` that pass the filter, each after its parent. */
export const listContext = (
  dir: string,
  { rules, always = [], only = [] }: ContextFilter,
): AsyncGenerator<FolderEntry> => {
  const ignore = dockerignore.default({ ignorecase: false }).add(rules)
  const forced = always.map((file) => posix.normalize(file))
  const isWanted = (path: string): boolean =>
    only.length === 0 || only.some((wanted) => isWithin(path, wanted) || isWithin(wanted, path))
  const mayReinclude = (folder: string): boolean =>
    /^\s*!/m.test(rules) || forced.some((file) => isWithin(file, folder))

  async function* visit(folder: string): AsyncGenerator<FolderEntry> {
    const names = (await readdir(join(dir, folder))).sort(byBytes)
    for (const path of names.map((name) => posix.join(folder, name)).filter(isWanted)) {
      const isIgnored = ignore.ignores(path) && !forced.includes(path)
      if (isIgnored && !mayReinclude(path)) continue
      const entry = await readEntry(dir, path)
      if (entry && !isIgnored) yield entry
      if (entry?.type !== 'directory') continue
      // An ignored directory is listed only if something in it is included again.
      let isListed = !isIgnored
      for await (const child of visit(path)) {
        if (!isListed) yield entry
        isListed = true
        yield child
      }
    }
  }
  return visit('')
}

/** Whether a path of a COPY names nothing but itself: it is no pattern, and passes no symlink. */
const isLiteralPath = async (root: string, path: string): Promise<boolean> => {
  if (/[*?[\\]/.test(path) || path === '.' || path === '') return false
  const file = join(root, path)
  const resolved = await realpath(file).catch(() => undefined)
  return resolved === file || (resolved === undefined && !path.includes('/'))
}

export const shareFolder = (dir: string, rules: string): SharedFolder =>
  async function* (wanted) {
    const root = await realpath(dir)
    const paths = wanted.map((path) => posix.join('/', path).replace(/^\/|\/$/g, ''))
    const literal = await Promise.all(paths.map((path) => isLiteralPath(root, path)))
    yield* listContext(root, { rules, only: literal.includes(false) ? [] : paths })
  }

/**
 * A folder that holds only a Dockerfile. The empty ignore file beside it keeps BuildKit from applying
 * the context's .dockerignore, which `shareFolder` has applied or replaced.
 */
export const shareDockerfile = (path: string, text: string): SharedFolder => {
  const mtime = new Date()
  const file = (path: string, content: Buffer): FolderEntry => ({
    type: 'file',
    path,
    mode: 0o644,
    mtime,
    size: content.length,
    read: () => [content],
  })
  const parents = [...path.matchAll(/\//g)].map(
    ({ index }): FolderEntry => ({
      type: 'directory',
      path: path.slice(0, index),
      mode: 0o755,
      mtime,
    }),
  )
  return () => [
    ...parents,
    file(path, Buffer.from(text)),
    file(`${path}${IGNORE_FILE}`, Buffer.from('# nothing\n')),
  ]
}
