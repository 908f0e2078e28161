import { posix } from 'node:path'

/** The path below which the site is served, with a slash at both ends. GitHub Pages uses the repository's name. */
export const BASE = posix.join('/', process.env['SITE_BASE'] ?? '', '/')
