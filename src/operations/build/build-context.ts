import { join } from 'node:path'
import type { Readable } from 'node:stream'
import type { Pack } from 'tar-stream'
import type { FolderEntry } from '../../drivers/docker/buildkit/file-sync.ts'
import { addFile, addText, packWith } from '../tar-entries.ts'
import { IGNORE_FILE, listContext, readIgnoreRules } from './context-folder.ts'

export type BuildContextOptions = {
  dir: string
  /** Used in place of the directory's .dockerignore. */
  rules?: string
  /** Files to include even if .dockerignore excludes them, relative to `dir`. */
  always: readonly string[]
  /** Generated content by path, which replaces any file of that path in the directory. */
  replaced: Readonly<Record<string, string>>
}

/**
 * Packs a directory as a Docker build context, honouring its .dockerignore. An unreadable file
 * destroys the stream with that error.
 */
export const packBuildContext = ({ dir, rules, always, replaced }: BuildContextOptions): Readable =>
  packWith(async (tar) => {
    for (const [name, text] of Object.entries(replaced))
      await addText(tar, { name, mode: 0o644 }, text)
    const filter = {
      rules: rules ?? (await readIgnoreRules(dir)),
      always: [...always, IGNORE_FILE],
    }
    for await (const entry of listContext(dir, filter))
      if (!Object.hasOwn(replaced, entry.path)) await addEntry(tar, dir, entry)
  })

/** Packs entries of several folders as one context. */
export const packEntries = (entries: readonly (FolderEntry & { dir: string })[]): Readable =>
  packWith(async (tar) => {
    for (const entry of entries) await addEntry(tar, entry.dir, entry)
  })

const addEntry = (tar: Pack, dir: string, entry: FolderEntry): Promise<void> => {
  const header = { name: entry.path, mode: entry.mode, mtime: entry.mtime }
  if (entry.type === 'file')
    return addFile(tar, { ...header, size: entry.size }, join(dir, entry.path))
  if (entry.type === 'symlink')
    return addText(tar, { ...header, type: 'symlink', linkname: entry.target })
  return addText(tar, { ...header, type: 'directory' })
}
