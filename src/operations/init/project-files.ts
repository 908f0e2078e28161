// Copies the folders that ship with Serfnode, `templates/`, `recipes/` and `workflows/`, into a project.

import { lstat, mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import { listFiles } from '../../lib/files.ts'
import { findInstalledFile } from '../installed-files.ts'

/** The text of each file, by its path in the project. */
export type ProjectFiles = Map<string, string>

/** The installed folder `name`, which is recognised by a file below it. */
export const findInstalledFolder = (name: string, knownFile: string): string => {
  const file = findInstalledFile(join(name, knownFile))
  if (file) return file.slice(0, -knownFile.length - 1)
  throw new CommandError(
    'failed',
    `find the ${name}: they are missing in this installation of Serfnode`,
  )
}

export const readProjectFiles = async (
  folder: string,
  into = '',
  isWanted = (_name: string) => true,
): Promise<ProjectFiles> => {
  const files: ProjectFiles = new Map()
  for (const name of (await listFiles(folder)).filter(isWanted))
    files.set(join(into, name), await readFile(join(folder, name), 'utf8'))
  return files
}

/** Those of `names` that exist in `folder`, also as a dangling link. */
export const findExisting = async (folder: string, names: Iterable<string>): Promise<string[]> => {
  const existing: string[] = []
  for (const name of names)
    if (await lstat(join(folder, name)).catch(() => undefined)) existing.push(name)
  return existing
}

/** Fails on a file that exists. */
export const writeProjectFiles = async (folder: string, files: ProjectFiles): Promise<void> => {
  for (const [name, text] of files) {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    // Scripts must be executable even if the installation lost their mode.
    const mode = text.startsWith('#!') ? 0o777 : 0o666
    await writeFile(join(folder, name), text, { flag: 'wx', mode })
  }
}
