import { describeError } from '../../src/lib/errors.ts'
import type { ScenarioContext } from '../kit/scenario.ts'

/**
 * Repeats a measurement and reports the remaining time. A failed run ends the series, but the earlier
 * runs count. Returns a suffix for the method text that says why it ended early, or an empty string.
 */
export const runSeries = async (
  { note, signal }: Pick<ScenarioContext, 'note' | 'signal'>,
  title: string,
  runs: number,
  measure: (run: number) => Promise<void>,
): Promise<string> => {
  const startedAt = performance.now()
  for (let run = 1; run <= runs; run += 1) {
    const minutes = (((performance.now() - startedAt) / (run - 1)) * (runs - run + 1)) / 60_000
    const remaining = run === 1 ? '' : `, ${Math.ceil(minutes)} min left`
    note(`${title}: run ${run} of ${runs}${remaining}`)
    try {
      await measure(run)
    } catch (error) {
      if (signal.aborted || run === 1) throw error
      return `; ended in run ${run} of ${runs}: ${describeError(error)}`
    }
  }
  return ''
}
