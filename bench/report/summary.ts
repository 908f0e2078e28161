import { type Figure, type FigureTarget, type Unit, verdict } from './figure.ts'
import { roundValue } from './format-value.ts'
import { max, median, p95, p99 } from './stats.ts'

/** An absent number was not recorded, and is rendered as missing. */
export type Statistics = { median?: number; p95?: number; p99?: number; max?: number; n?: number }

/** A figure's statistics without its samples, as stored in results.json. */
export type FigureSummary = Statistics & {
  name: string
  measured: string
  unit: Unit
  /** The recorded precision, if it differs from the unit's default. */
  decimals?: number
  target?: FigureTarget & { result: string }
  plain?: Statistics & { what: string }
  /** The medians of its steps. */
  steps?: Record<string, number>
  /** The origin of a value that was entered manually. */
  note?: string
}

const computeStatistics = (samples: readonly number[], unit: Unit): Statistics => ({
  median: roundValue(median(samples), unit),
  p95: roundValue(p95(samples), unit),
  max: roundValue(max(samples), unit),
  n: samples.length,
})

export const summarize = (figure: Figure): FigureSummary => {
  const { name, measured, unit, samples, plain, target, steps = {} } = figure
  const medians = Object.entries(steps)
    .filter(([, reached]) => reached.length > 0)
    .map(([step, reached]) => [step, roundValue(median(reached), unit)] as const)
  return {
    name,
    measured,
    unit,
    ...computeStatistics(samples, unit),
    ...(target?.of === 'p99' && { p99: roundValue(p99(samples), unit) }),
    ...(target && { target: { ...target, result: verdict(figure) } }),
    ...(plain && { plain: { what: plain.what, ...computeStatistics(plain.samples, unit) } }),
    ...(medians.length > 0 && { steps: Object.fromEntries(medians) }),
  }
}
