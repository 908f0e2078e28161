import { renderFigures } from '../kit/table.ts'
import { renderOpening } from './opening.ts'
import type { Results } from './results.ts'
import { SUBJECTS, type Subject } from './subjects.ts'

const TO_READ = `In the tables, 95 % of the samples are not above the p95, the max is the highest sample, and n is the number
of samples. A target is the highest value that we accept; MISSED means that it was higher. "–" stands for a
number that was not recorded.`

const section = ({ title, scenarios, about }: Subject, { results }: Results): string => {
  const figures = scenarios.flatMap((name) =>
    results.filter(({ scenario }) => scenario === name).flatMap((result) => result.figures),
  )
  const table = figures.length > 0 ? renderFigures(figures) : 'Not measured.'
  return [`## ${title}`, ...(about === undefined ? [] : [about]), table].join('\n\n')
}

/** bench/figures.md */
export const renderFiguresPage = (results: Results): string =>
  `${[
    '# Figures',
    renderOpening(results),
    TO_READ,
    ...SUBJECTS.map((subject) => section(subject, results)),
  ].join('\n\n')}\n`
