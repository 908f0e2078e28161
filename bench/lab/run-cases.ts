import { describeError } from '../../src/lib/errors.ts'
import { PartialFailure } from '../kit/partial-failure.ts'
import type { Figure } from '../report/figure.ts'

/**
 * Measures several cases, sequentially or concurrently. Cases mostly wait, so running each on its own
 * lab saves many minutes. If one fails, the figures of the others are kept.
 */
export const runCases = async <Item>(
  items: readonly Item[],
  measure: (item: Item) => Promise<Figure[]>,
  { concurrent }: { concurrent: boolean },
): Promise<Figure[]> => {
  const errors: unknown[] = []
  const tryMeasure = async (item: Item): Promise<Figure[]> => {
    try {
      return await measure(item)
    } catch (error) {
      errors.push(error)
      return []
    }
  }
  const figures: Figure[] = []
  if (concurrent) figures.push(...(await Promise.all(items.map(tryMeasure))).flat())
  else for (const item of items) figures.push(...(await tryMeasure(item)))
  if (errors.length === 0) return figures
  const message = errors.map((error) => describeError(error)).join('; ')
  throw new PartialFailure(figures, message, { cause: errors[0] })
}
