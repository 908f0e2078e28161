import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ROOT } from '../../scripts/setup/paths.ts'
import type { Machine } from '../kit/machine.ts'
import type { Report } from '../kit/report.ts'
import { type Summary, summarize } from '../kit/summary.ts'

/** One call of the bench, with the facts of the machine and what is worth knowing about it. */
export type Run = Machine & { id: string }

export type Stored = {
  scenario: string
  title: string
  /** The `id` of its run. */
  run: string
  tookS?: number
  figures: Summary[]
}

/** What the pages are made from: for each scenario the newest results. */
export type Results = { runs: Run[]; results: Stored[] }

export const RESULTS = join(ROOT, 'bench/results.json')

export const readResults = async (): Promise<Results> => JSON.parse(await readFile(RESULTS, 'utf8'))

export const writeResults = (results: Results): Promise<void> =>
  writeFile(RESULTS, `${JSON.stringify(results, null, 2)}\n`)

/** A report takes the place of what its scenarios had before; one that failed changes nothing. */
export const withReport = (
  { runs, results }: Results,
  { machine, tookS, results: measured }: Report,
  command: string,
): Results => {
  const id = machine['date'] ?? 'unknown'
  const run = { id, ...machine, command, took: `${Math.ceil(tookS / 60)} minutes` }
  const fresh = measured
    .filter(({ failed }) => failed === undefined)
    .map(
      ({ scenario, title, tookS, figures }): Stored => ({
        scenario,
        title,
        run: id,
        tookS,
        figures: figures.map(summarize),
      }),
    )
  const kept = results.filter(({ scenario }) => !fresh.some((each) => each.scenario === scenario))
  const all = [...kept, ...fresh]
  const isUsed = ({ id }: Run) => all.some((each) => each.run === id)
  return { runs: [...runs.filter((old) => old.id !== id), run].filter(isUsed), results: all }
}
