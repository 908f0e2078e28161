// What each step of a story has cost the shop's customer, as a table for examples/shop/README.md.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CACHE } from '../../../scripts/setup/paths.ts'
import type { StepCost } from './orders.ts'

const TARGET_SECONDS = 30

/** Saves the table as `.cache/STORY.md`. */
export const reportCosts = (story: string, costs: readonly StepCost[]): Promise<void> =>
  writeFile(join(CACHE, `${story}.md`), `${formatCosts(costs)}\n`)

export const formatCosts = (costs: readonly StepCost[]): string =>
  [
    `| step | orders | seconds without service | orders lost | target: ${TARGET_SECONDS} s and no order |`,
    '|---|---|---|---|---|',
    ...costs.map(({ step, placed, secondsWithoutService, lost }) => {
      const verdict =
        secondsWithoutService <= TARGET_SECONDS && lost.length === 0 ? 'met' : 'missed'
      return `| ${step} | ${placed} | ${secondsWithoutService} | ${lost.length} | ${verdict} |`
    }),
  ].join('\n')
