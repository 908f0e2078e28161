import type { Unit } from '../report/figure.ts'
import { formatValue } from '../report/format-value.ts'
import { renderFigures, renderTable } from '../report/table.ts'
import { countTargets, type SavedResults, selectScenarios } from './results.ts'
import { type FigureSection, SECTIONS } from './sections.ts'

const INTRO = `# Figures

Every measured figure of Serfnode. [Performance](../docs/reference/performance.md) has the headlines, and
[the method](method.md) has the machine and the commands. Bare Serf is a Serf agent without Serfnode.

In the tables, 95 % of the samples are at or below the p95, max is the highest sample, and n is the number of
samples. A target is the highest acceptable value, and MISSED means that the figure exceeded it. "–" is a number
that was not recorded.`

const toAnchor = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-')

const renderMissedTargets = (saved: SavedResults): string => {
  const { total, missed } = countTargets(saved.results)
  if (missed === 0) return `**Missed targets**: none of ${total}.`
  const links = SECTIONS.flatMap(({ title, scenarios }) => {
    const count = countTargets(selectScenarios(saved, scenarios)).missed
    return count === 0 ? [] : `- [${title}](#${toAnchor(title)}) (${count})`
  })
  return `**Missed targets**, ${missed} of ${total}, are in these tables:\n\n${links.join('\n')}`
}

const SECONDS: Partial<Record<Unit, number>> = { s: 1, ms: 1e-3 }
const LISTED_GAPS = 15

/** The figures in which a user waits longest beyond the time of the peer. */
export const renderGaps = (saved: SavedResults): string => {
  const gaps = saved.results
    .flatMap(({ figures }) => figures)
    .flatMap(({ name, unit, median, plain }) => {
      const factor = SECONDS[unit]
      if (factor === undefined || median === undefined || plain?.median === undefined) return []
      return { name, peer: plain.what, ours: median * factor, theirs: plain.median * factor }
    })
    .map((gap) => ({ ...gap, lost: gap.ours - gap.theirs }))
    .sort((a, b) => b.lost - a.lost)
  const rows = gaps.slice(0, LISTED_GAPS).map(({ name, peer, lost, ours, theirs }) => {
    return [name, formatValue(lost, 's'), formatValue(ours, 's'), peer, formatValue(theirs, 's')]
  })
  return [
    '## The largest gaps',
    'The medians of all tables, by the seconds that a user waits longer than with the peer. A peer often does less, as its name says.',
    renderTable(['figure', 'lost', 'median', 'compared with', 'its median'], rows),
  ].join('\n\n')
}

const renderSection = (section: FigureSection, saved: SavedResults): string => {
  const { title, scenarios, about, onlyTargets } = section
  const figures = selectScenarios(saved, scenarios)
    .flatMap((result) => result.figures)
    .filter(({ target }) => target || !onlyTargets)
  const table = figures.length > 0 ? renderFigures(figures) : 'Not measured.'
  return [`## ${title}`, ...(about === undefined ? [] : [about]), table].join('\n\n')
}

/** Renders bench/figures.md. */
export const renderFiguresPage = (saved: SavedResults): string => {
  const sections = SECTIONS.map((section) => renderSection(section, saved))
  return `${[INTRO, renderMissedTargets(saved), renderGaps(saved), ...sections].join('\n\n')}\n`
}
