import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The checkout. */
export const ROOT = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
/** Downloads and what is unpacked from them. Kept between runs, ignored by git. */
export const CACHE = join(ROOT, '.cache')
/** Build output, which may be deleted at any time. */
export const DIST = join(ROOT, 'dist')
