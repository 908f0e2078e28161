import type { ScenarioResult } from '../kit/run-scenarios.ts'
import { verdict } from './figure.ts'
import type { MachineInfo } from './machine.ts'
import { renderMethods } from './render-methods.ts'
import { max, median, p95 } from './stats.ts'
import { summarize } from './summary.ts'
import { renderFigures } from './table.ts'

export type BenchReport = {
  machine: MachineInfo
  tookS: number
  results: readonly ScenarioResult[]
}

const section = ({ title, figures, failed, tookS }: ScenarioResult): string =>
  [
    `### ${title[0]?.toUpperCase()}${title.slice(1)} (${tookS} s)`,
    ...(failed === undefined ? [] : [`**Not measured**: ${failed}`]),
    ...(figures.length === 0 ? [] : [renderMethods(figures.map(summarize))]),
  ].join('\n\n')

/** Renders a report for the terminal: the table, the machine, and each figure's method. */
export const renderReport = ({ machine, tookS, results }: BenchReport): string => {
  const figures = results.flatMap((result) => result.figures)
  const failed = results.filter((result) => result.failed !== undefined)
  return [
    figures.length > 0 ? renderFigures(figures.map(summarize)) : 'Nothing was measured.',
    ...failed.map(({ scenario, failed: reason }) => `**${scenario} was not measured**: ${reason}`),
    '## The machine',
    Object.entries(machine)
      .map(([key, value]) => `- ${key}: ${value}`)
      .join('\n'),
    `The benchmarks took ${Math.ceil(tookS / 60)} minutes.`,
    '## Method',
    ...results.map(section),
  ].join('\n\n')
}

/** Renders a report as JSON, including the raw samples. */
export const reportJson = (report: BenchReport): string => {
  const withStatistics = (figure: ScenarioResult['figures'][number]) => ({
    ...figure,
    median: median(figure.samples),
    p95: p95(figure.samples),
    max: max(figure.samples),
    n: figure.samples.length,
    result: verdict(figure),
  })
  const results = report.results.map((result) => ({
    ...result,
    figures: result.figures.map(withStatistics),
  }))
  return `${JSON.stringify({ ...report, results }, null, 1)}\n`
}
