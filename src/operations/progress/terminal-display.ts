// The progress of services on a terminal: a live row for each.

import { createLiveBlock } from '../../lib/terminal/live-block.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { displayWidth, truncate, truncateMiddle } from '../../lib/terminal/text-width.ts'
import { isPending, type RowDisplay, type ServiceRow } from './service-rows.ts'

type Frame = Pick<Screen, 'paint'> & { width: number; height: number; now: number; isLast: boolean }

const SPINNER = '⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏'

/** Below this, the state gets the columns of the count and the time. */
const MIN_FULL_WIDTH = 36

/** The lowest rank is the last to lose its row in a low window. */
const PHASES: Record<ServiceRow['phase'], { rank: number; style: Style; label: string }> = {
  failed: { rank: 0, style: 'red', label: 'failed' },
  troubled: { rank: 1, style: 'yellow', label: 'in progress' },
  pending: { rank: 2, style: 'cyan', label: 'in progress' },
  done: { rank: 3, style: 'green', label: 'done' },
  unchanged: { rank: 4, style: 'dim', label: 'unchanged' },
}

export const createTerminalDisplay = (screen: Screen, listed: readonly string[]): RowDisplay => {
  const block = createLiveBlock(screen)
  const render = (all: readonly ServiceRow[], now: number, isLast: boolean): string[] => {
    const { paint, columns = 80, rows = 24 } = screen
    const shown = all.filter(({ name, phase }) => phase !== 'unchanged' || listed.includes(name))
    const height = Math.max(1, rows - 2)
    return renderRows(shown, { paint, width: columns - 1, height, now, isLast })
  }
  return {
    tick: (rows, now) => block.draw(render(rows, now, false)),
    close: (rows, now) => block.close(render(rows, now, true)),
  }
}

const renderRows = (rows: readonly ServiceRow[], frame: Frame): string[] => {
  const widest = (key: 'name' | 'count'): number =>
    Math.max(0, ...rows.map((row) => displayWidth(row[key])))
  const widths = {
    name: Math.min(widest('name'), Math.floor(frame.width / 3)),
    count: widest('count'),
  }
  const visible = selectVisible(rows, frame)
  const hidden = rows.filter((row) => !visible.includes(row))
  const lines = visible.map((row) => renderRow(row, widths, frame))
  if (hidden.every(({ phase }) => phase === 'unchanged')) return lines
  return [...lines, frame.paint('dim', truncate(countHidden(hidden), frame.width))]
}

/** The last frame is not redrawn, so it may be higher than the window. */
const selectVisible = (rows: readonly ServiceRow[], frame: Frame): readonly ServiceRow[] => {
  if (rows.length <= frame.height) return rows
  const changed = rows.filter(({ phase }) => phase !== 'unchanged')
  if (frame.isLast || changed.length <= frame.height) return changed
  const urgent = [...changed]
    .sort((a, b) => PHASES[a.phase].rank - PHASES[b.phase].rank)
    .slice(0, frame.height - 1)
  return changed.filter((row) => urgent.includes(row))
}

const countHidden = (rows: readonly ServiceRow[]): string => {
  const labels = new Set(Object.values(PHASES).map(({ label }) => label))
  const counts = [...labels].flatMap((label) => {
    const { length } = rows.filter(({ phase }) => PHASES[phase].label === label)
    return length > 0 ? `${length} ${label}` : []
  })
  return `  ${rows.length} more: ${counts.join(', ')}`
}

const renderRow = (
  row: ServiceRow,
  widths: { name: number; count: number },
  frame: Frame,
): string => {
  const { paint, width, now } = frame
  const name = truncateMiddle(row.name, widths.name).padEnd(widths.name)
  const elapsedMs = (isPending(row) ? now : row.since) - row.startedAt
  const time = row.phase === 'unchanged' ? '' : `${Math.floor(elapsedMs / 1000)}s`
  const figures = `${row.count.padStart(widths.count)} ${time.padStart(4)}`
  const cells = [name, ...(width >= MIN_FULL_WIDTH ? [figures] : []), row.text]
  const mark = paint(PHASES[row.phase].style, chooseMark(row, frame))
  return `${mark} ${truncate(cells.join('  '), width - 2)}`
}

const chooseMark = (row: ServiceRow, { now, isLast }: Frame): string => {
  if (!isPending(row)) return row.phase === 'failed' ? '✘' : '✔'
  return isLast ? '…' : SPINNER.charAt(Math.floor(now / 100) % SPINNER.length)
}
