// What each step of a story has cost the shop's customer, as a table for examples/shop/README.md.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CACHE } from '../../../scripts/setup/paths.ts'
import type { StepCost } from './orders.ts'

const TARGET_SECONDS = 30

/** `checked` counts all pictures that the shop has confirmed so far. */
export type PictureCost = { step: string; checked: number; lost: number }

/** Saves the tables as `.cache/STORY.md`. */
export const reportCosts = (
  story: string,
  costs: readonly StepCost[],
  pictures?: readonly PictureCost[],
): Promise<void> => {
  const tables = [formatCosts(costs), ...(pictures ? [formatPictures(pictures)] : [])]
  return writeFile(join(CACHE, `${story}.md`), `${tables.join('\n\n')}\n`)
}

const formatPictures = (pictures: readonly PictureCost[]): string =>
  [
    '| step | pictures checked | pictures lost |',
    '|---|---|---|',
    ...pictures.map(({ step, checked, lost }) => `| ${step} | ${checked} | ${lost} |`),
  ].join('\n')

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
