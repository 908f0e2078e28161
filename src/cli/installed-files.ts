import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Of the source or of the bundle that this is in. */
const HERE = dirname(fileURLToPath(import.meta.url))

/** Where files of this installation may be: beside the bundle (image), above it (package), above the source. */
const FOLDERS = [HERE, join(HERE, '..'), join(HERE, '../..')]

/** A file that comes with the command, by its path in the checkout; undefined where it is not there. */
export const findInstalledFile = (path: string): string | undefined =>
  FOLDERS.map((folder) => join(folder, path)).find((file) => existsSync(file))
