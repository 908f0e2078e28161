import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ROOT } from '../../scripts/setup/paths.ts'
import { renderFiguresPage } from './figures-page.ts'
import { renderMethodPage } from './method-page.ts'
import type { Results } from './results.ts'

/** The pages by their path in the repository. */
export const renderPages = (results: Results): Record<string, string> => ({
  'bench/figures.md': renderFiguresPage(results),
  'bench/method.md': renderMethodPage(results),
})

export const writePages = async (results: Results): Promise<void> => {
  for (const [path, text] of Object.entries(renderPages(results))) {
    await writeFile(join(ROOT, path), text)
  }
}
