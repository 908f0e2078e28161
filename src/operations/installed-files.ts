import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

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

export const runsFromImage = (): boolean => MODULE_DIR === '/usr/lib/serfnode'
