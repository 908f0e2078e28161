import { lstat, readdir, readlink } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { Readable } from 'node:stream'
import dockerignore from '@balena/dockerignore'
import { type Pack, pack } from 'tar-stream'
import { readFileIfExists } from '../../lib/files.ts'
import { addFile, addText } from '../tar-entries.ts'

const IGNORE_FILE = '.dockerignore'

export type BuildContextOptions = {
  dir: string
  /** Files to include even if .dockerignore excludes them, relative to `dir`. */
  always: readonly string[]
  /** Generated content by path, which replaces any file of that path in the directory. */
  replaced: Readonly<Record<string, string>>
}

/**
 * Packs a directory as a Docker build context, honouring its .dockerignore. Sockets and devices are
 * skipped, as Docker's client does. An unreadable file destroys the stream with that error.
 */
export const packBuildContext = (options: BuildContextOptions): Readable => {
  const tar = pack()
  addEntries(tar, options).then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  )
  return Readable.from(tar)
}

const addEntries = async (
  tar: Pack,
  { dir, always, replaced }: BuildContextOptions,
): Promise<void> => {
  const rules = (await readFileIfExists(join(dir, IGNORE_FILE))) ?? ''
  const ignore = dockerignore.default({ ignorecase: false }).add(rules)
  const forced = new Set([...always.map((file) => posix.normalize(file)), IGNORE_FILE])
  // Descend into an ignored directory only if a `!` rule or a forced file may re-include something.
  const mayReinclude = (folder: string): boolean =>
    /^\s*!/m.test(rules) || [...forced].some((file) => file.startsWith(`${folder}/`))

  for (const [name, text] of Object.entries(replaced))
    await addText(tar, { name, mode: 0o644 }, text)

  const visit = async (folder: string): Promise<void> => {
    const names = (await readdir(join(dir, folder))).sort()
    for (const name of names.map((entry) => posix.join(folder, entry))) {
      if (Object.hasOwn(replaced, name)) continue
      const stat = await lstat(join(dir, name))
      const ignored = ignore.ignores(name) && !forced.has(name)
      const common = { name, mode: stat.mode & 0o7777, mtime: stat.mtime }
      if (stat.isDirectory()) {
        if (!ignored) await addText(tar, { ...common, type: 'directory' })
        if (!ignored || mayReinclude(name)) await visit(name)
      } else if (ignored) {
        // Excluded by .dockerignore.
      } else if (stat.isSymbolicLink()) {
        const linkname = await readlink(join(dir, name))
        await addText(tar, { ...common, type: 'symlink', linkname })
      } else if (stat.isFile()) {
        await addFile(tar, { ...common, size: stat.size }, join(dir, name))
      }
    }
  }
  await visit('')
}
