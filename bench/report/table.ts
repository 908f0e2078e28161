import { formatValue, MISSING } from './format-value.ts'
import type { FigureSummary } from './summary.ts'

const HEAD = ['figure', 'median', 'p95', 'max', 'n', 'target', 'compared with', 'its median (p95)']

const toRow = ({ name, unit, decimals, plain, target, ...statistics }: FigureSummary): string[] => {
  const format = (value: number | undefined) => formatValue(value, unit, decimals)
  return [
    name,
    ...[statistics.median, statistics.p95, statistics.max].map(format),
    `${statistics.n ?? MISSING}`,
    target ? `${target.of} ≤ ${format(target.atMost)}: ${target.result}` : '',
    ...(plain ? [plain.what, `${format(plain.median)} (${format(plain.p95)})`] : ['', '']),
  ]
}

/** Renders an aligned Markdown table, omitting empty columns. */
export const renderTable = (head: readonly string[], rows: readonly string[][]): string => {
  const used = head.map((_, column) => rows.some((row) => row[column] !== ''))
  const lines = [head, ...rows].map((row) => row.filter((_, column) => used[column]))
  const widths = lines[0]!.map((_, column) =>
    Math.max(3, ...lines.map((row) => row[column]!.length)),
  )
  const line = (row: readonly string[]) =>
    `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |`
  const [first, ...others] = lines
  return [line(first!), line(widths.map((width) => '-'.repeat(width))), ...others.map(line)].join(
    '\n',
  )
}

export const renderFigures = (figures: readonly FigureSummary[]): string =>
  renderTable(HEAD, figures.map(toRow))
