import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ROOT } from '../../scripts/setup/paths.ts'
import { withFaultTimes } from './fault-times.ts'
import { renderFiguresPage } from './figures-page.ts'
import { renderMethodPage } from './method-page.ts'
import { renderPerformancePage } from './performance-page.ts'
import type { SavedResults } from './results.ts'

export const FAILURES_PAGE = 'docs/reference/failures.md'

/** Renders the generated pages, keyed by their path in the repository. */
export const renderPages = (results: SavedResults): Record<string, string> => ({
  'bench/figures.md': renderFiguresPage(results),
  'bench/method.md': renderMethodPage(results),
  'docs/reference/performance.md': renderPerformancePage(results),
  [FAILURES_PAGE]: withFaultTimes(readFileSync(join(ROOT, FAILURES_PAGE), 'utf8'), results),
})

export const writePages = async (results: SavedResults): Promise<void> => {
  for (const [path, text] of Object.entries(renderPages(results))) {
    await writeFile(join(ROOT, path), text)
  }
}
