import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { DOCS } from './links.ts'

/** Copies docs/, and over it the pages of scripts/docs/write-site-pages.ts, into one folder. */
export const gatherPages = (root: string): string => {
  const pages = join(root, 'site/.cache/pages')
  rmSync(pages, { recursive: true, force: true })
  for (const source of [join(root, DOCS), join(root, 'site/.cache/generated')].filter(existsSync))
    cpSync(source, pages, { recursive: true })
  return pages
}
