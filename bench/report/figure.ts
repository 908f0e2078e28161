import { max, median, p95, p99 } from './stats.ts'

export type Unit = 's' | 'ms' | 'µs' | 'MB' | 'MB/s' | '%' | '×' | ''

export type FigureTarget = {
  of: 'median' | 'p95' | 'p99' | 'max'
  atMost: number
  /** A stricter stretch goal. */
  better?: number
}

export type Figure = {
  name: string
  /** The method in prose: from which moment to which, or what was summed. */
  measured: string
  unit: Unit
  samples: readonly number[]
  /** The baseline without Serfnode, measured alternately with `samples`. */
  plain?: { what: string; samples: readonly number[] }
  target?: FigureTarget
  /** A breakdown: for each step, the time from the start until it was reached. */
  steps?: Record<string, readonly number[]>
}

const STATISTICS = { median, p95, p99, max }

/** Returns `met`, `met (also N)` or `MISSED`, or an empty string if there is no target. */
export const verdict = ({ samples, target }: Figure): string => {
  if (!target) return ''
  const value = STATISTICS[target.of](samples)
  if (value > target.atMost) return 'MISSED'
  const isBetter = target.better !== undefined && value <= target.better
  return isBetter ? `met (also ${target.better})` : 'met'
}

/** Derives the overhead over the baseline, pair by pair. */
export const overhead = (figure: Figure, name: string, target?: FigureTarget): Figure => {
  const plain = figure.plain?.samples ?? []
  if (plain.length !== figure.samples.length) throw new RangeError(`${figure.name}: no pairs`)
  return {
    name,
    measured: `"${figure.name}" minus the compared figure of the same pair`,
    unit: figure.unit,
    samples: figure.samples.map((sample, index) => sample - plain[index]!),
    ...(target && { target }),
  }
}

/** The figure, and its ratio to the median of its baseline. */
export const withRatio = (figure: Figure, atMost: number): Figure[] => [
  figure,
  {
    name: `${figure.name}: ratio`,
    measured: 'each sample divided by the median of the compared figure',
    unit: '×',
    samples: figure.samples.map((sample) => sample / median(figure.plain?.samples ?? [])),
    target: { of: 'median', atMost },
  },
]
