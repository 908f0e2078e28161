// The table of faults in docs/reference/failures.md is written by hand, except for its times.
import { formatValue } from '../report/format-value.ts'
import { type SavedResults, selectScenarios } from './results.ts'

/** The last columns of the table. */
const MEASURES = ['shown', 'failed requests', 'longest wait', 'recovered'] as const

/** A row whose first cell ends with a comment that names a kind of the soak test. */
const FAULT_ROW = new RegExp(
  `^(\\|[^|\\n]*<!-- ([a-z-]+) --> \\|[^|\\n]*\\|)(?:[^|\\n]*\\|){${MEASURES.length}}$`,
  'gm',
)

export const faultFigureName = (kind: string, measure: (typeof MEASURES)[number]): string =>
  `${kind}: ${measure}`

export const listFaultRows = (page: string): string[] =>
  [...page.matchAll(FAULT_ROW)].flatMap(([, , kind]) => kind ?? [])

/** Writes the medians into the page. */
export const withFaultTimes = (page: string, saved: SavedResults): string => {
  const figures = selectScenarios(saved, ['faults']).flatMap((result) => result.figures)
  return page.replace(FAULT_ROW, (_, text: string, kind: string) => {
    const cells = MEASURES.map((measure) => {
      const figure = figures.find(({ name }) => name === faultFigureName(kind, measure))
      return ` ${formatValue(figure?.median, 's', 0)} |`
    })
    return `${text}${cells.join('')}`
  })
}
