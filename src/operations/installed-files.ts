import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CommandError } from '../lib/command-error.ts'

/** The folder of this source file, or of the bundle that contains it. */
const MODULE_DIR = dirname(fileURLToPath(import.meta.url))

/**
 * Installed files are beside the bundle (image), above it (package), or above the source
 * (checkout).
 */
const SEARCH_DIRS = [MODULE_DIR, join(MODULE_DIR, '..'), join(MODULE_DIR, '../..')]

/** Finds a file that ships with the CLI, by its path in the checkout. */
export const findInstalledFile = (path: string): string | undefined =>
  SEARCH_DIRS.map((folder) => join(folder, path)).find((file) => existsSync(file))

/** Whether this is the command of the image: in a node, or started by the image's alias. */
export const isInImage = (): boolean => existsSync('/usr/lib/serfnode/entry')

/** The text of a bundled program, such as `host-probe.cjs`. */
export const readInstalledProgram = async (name: string): Promise<string> => {
  const file = findInstalledFile(name) ?? findInstalledFile(`dist/${name}`)
  if (!file) throw new CommandError('not-found', `this installation lacks ${name}`)
  return readFile(file, 'utf8')
}
