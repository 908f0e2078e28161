import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ROOT } from '../../scripts/setup/paths.ts'
import type { MachineInfo } from '../report/machine.ts'
import type { BenchReport } from '../report/report.ts'
import { type FigureSummary, summarize } from '../report/summary.ts'

/** The current figures of one scenario, and the machine on which they were measured. */
export type SavedScenario = {
  scenario: string
  title: string
  tookS?: number
  machine: MachineInfo
  figures: FigureSummary[]
}

/** The content of results.json, from which the pages are generated. */
export type SavedResults = { results: SavedScenario[] }

const RESULTS_FILE = join(ROOT, 'bench/results.json')

export const readResults = async (): Promise<SavedResults> =>
  JSON.parse(await readFile(RESULTS_FILE, 'utf8'))

export const writeResults = (results: SavedResults): Promise<void> =>
  writeFile(RESULTS_FILE, `${JSON.stringify(results, null, 2)}\n`)

/** Replaces the saved figures of each scenario that succeeded in the report. */
export const withReport = ({ results }: SavedResults, report: BenchReport): SavedResults => {
  // These identify a run, not the machine. The git history of results.json records them.
  const { date, commit, image, ...machine } = report.machine
  const updated = report.results
    .filter(({ failed }) => failed === undefined)
    .map(
      ({ scenario, title, tookS, figures }): SavedScenario => ({
        scenario,
        title,
        tookS,
        machine,
        figures: figures.map(summarize),
      }),
    )
  const replaced = new Set(updated.map(({ scenario }) => scenario))
  return { results: [...results.filter(({ scenario }) => !replaced.has(scenario)), ...updated] }
}

/** Returns the saved scenarios with these names, in the order of the names. */
export const selectScenarios = (
  { results }: SavedResults,
  names: readonly string[],
): SavedScenario[] => names.flatMap((name) => results.filter(({ scenario }) => scenario === name))

/** Counts the figures that have a target, and those that missed it. */
export const countTargets = (
  scenarios: readonly SavedScenario[],
): { total: number; missed: number } => {
  const targets = scenarios.flatMap(({ figures }) => figures.flatMap(({ target }) => target ?? []))
  return {
    total: targets.length,
    missed: targets.filter(({ result }) => result === 'MISSED').length,
  }
}
