import { sum } from 'es-toolkit'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import {
  displayWidth,
  truncate,
  truncateMiddle,
  truncateStart,
} from '../../lib/terminal/text-width.ts'
import { wrap } from '../../lib/terminal/wrap.ts'

export type Column<Row> = {
  title: string
  value(row: Row): string
  style?(row: Row): Style | undefined
  /** If the lines are too long, the column with the highest rank shrinks first. */
  rank: number
  /** Below this width the column is dropped. Default: 6, and never less than its title. */
  minWidth?: number
  /**
   * How to shorten a value: `middle` (the default) keeps both ends of a name, `start` keeps the tag
   * of an image, `end` keeps the start of a list, and `never` is for words that are useless in part.
   * `below` is for sentences: they move to lines below their row, in all rows or in none.
   */
  overflow?: 'start' | 'middle' | 'end' | 'never' | 'below'
  /** Dropped if no row has a value. */
  optional?: boolean
}

const GAP = '  '
const BELOW_INDENT = 4

const truncateFor = (overflow: Column<unknown>['overflow']): typeof truncate =>
  overflow === 'start' ? truncateStart : overflow === 'end' ? truncate : truncateMiddle

type ColumnWidth = { natural: number; minWidth: number; rank: number }

const totalWidth = (widths: readonly number[]): number =>
  sum(widths) + GAP.length * Math.max(0, widths.length - 1)

/**
 * Widths that fit in `maxWidth`. The least important columns shrink first, and are dropped (width
 * 0) if that is not enough.
 */
const fitWidths = (columns: readonly ColumnWidth[], maxWidth: number): number[] => {
  const order = columns.map((_, index) => index).sort((a, b) => columns[b]!.rank - columns[a]!.rank)
  const dropped = new Set<number>()
  for (;;) {
    const widths = columns.map(({ natural }, index) => (dropped.has(index) ? 0 : natural))
    const excess = (): number => totalWidth(widths.filter((width) => width > 0)) - maxWidth
    for (const index of order) {
      const { natural, minWidth } = columns[index]!
      if (dropped.has(index) || excess() <= 0) continue
      widths[index] = Math.max(Math.min(natural, minWidth), natural - excess())
    }
    const next = order[dropped.size]
    if (excess() <= 0 || next === undefined) return widths
    // The last remaining column may shrink to the width of the screen.
    if (dropped.size === columns.length - 1) return widths.map((width) => Math.min(width, maxWidth))
    dropped.add(next)
  }
}

const columnWidths = <Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  maxWidth: number | undefined,
): number[] => {
  const constraints = columns.map(({ title, value, minWidth = 6, rank, overflow }) => {
    const texts = rows.map((row) => displayWidth(printable(value(row))))
    const natural = Math.max(displayWidth(title), ...texts)
    return {
      natural,
      minWidth: overflow === 'never' ? natural : Math.max(minWidth, displayWidth(title)),
      rank,
    }
  })
  return maxWidth === undefined
    ? constraints.map(({ natural }) => natural)
    : fitWidths(constraints, maxWidth)
}

/** Renders a table with a header line. No line is wider than the screen. */
export const renderTable = <Row>(
  allColumns: readonly Column<Row>[],
  rows: readonly Row[],
  { columns: maxWidth, paint }: Pick<Screen, 'columns' | 'paint'>,
): string => {
  const columns = allColumns.filter(
    (column) => !column.optional || rows.some((row) => column.value(row)),
  )
  const cellText = (column: Column<Row>, row: Row): string => printable(column.value(row))
  const initialWidths = columnWidths(columns, rows, maxWidth)
  const below = columns.filter(
    (column, index) =>
      column.overflow === 'below' &&
      rows.some((row) => displayWidth(cellText(column, row)) > initialWidths[index]!),
  )
  const beside = columns.filter((column) => !below.includes(column))
  const widths = below.length === 0 ? initialWidths : columnWidths(beside, rows, maxWidth)

  const lastVisible = widths.findLastIndex((width) => width > 0)
  const renderLine = (texts: string[], style: (index: number) => Style | undefined): string =>
    texts
      .map((text, index) => {
        if (!widths[index]) return undefined
        const cell = truncateFor(beside[index]?.overflow)(text, widths[index])
        const padding = index === lastVisible ? '' : ' '.repeat(widths[index] - displayWidth(cell))
        return paint(style(index), cell) + padding
      })
      .filter((cell) => cell !== undefined)
      .join(GAP)
      .trimEnd()
  // Without a width limit, no column moves below.
  const width = maxWidth ?? Number.POSITIVE_INFINITY
  const linesBelow = (column: Column<Row>, row: Row): string[] => {
    const indent = Math.min(BELOW_INDENT, Math.floor(width / 4))
    const lines = wrap(cellText(column, row), width - indent)
    return lines.map((text) => ' '.repeat(indent) + paint(column.style?.(row), text))
  }

  const titles = beside.map(({ title }) => title)
  const body = rows.flatMap((row) => [
    renderLine(
      beside.map((column) => cellText(column, row)),
      (index) => beside[index]!.style?.(row),
    ),
    ...below.flatMap((column) => linesBelow(column, row)),
  ])
  return [renderLine(titles, () => 'bold'), ...body].map((text) => `${text}\n`).join('')
}
