// The progress of services without a terminal: failures at once, and every few seconds what has
// finished or takes long. Services in the same state share a line.

import { createTransferLineFilter } from '../../lib/terminal/transfer-lines.ts'
import { isPending, type RowDisplay, type ServiceRow } from './service-rows.ts'

const INTERVAL_MS = 5_000

/** `isDetailed` is for programs, which get each step of each changed service by itself. */
export const createLineDisplay = (
  print: (line: string) => void,
  { isDetailed }: { isDetailed: boolean },
): RowDisplay => {
  const filters = new Map<string, (text: string) => boolean>()
  let dueAt: number | undefined

  const isNews = ({ name, phase, text }: ServiceRow): boolean => {
    const deservesLine = filters.get(name) ?? createTransferLineFilter()
    filters.set(name, deservesLine)
    return phase !== 'unchanged' && deservesLine(text)
  }
  const report = (rows: readonly ServiceRow[]): void => {
    const news = rows.filter(isNews)
    const lines = isDetailed ? news.flatMap((row) => toLines([row])) : toLines(news)
    for (const line of lines) print(line)
  }

  // `up` itself names each release, before it begins and when it has ended.
  return {
    update: (rows, now) => {
      const isFirst = dueAt === undefined
      dueAt ??= now + INTERVAL_MS
      report(rows.filter((row) => isDetailed || isUrgent(row) || (isFirst && !row.isReleased)))
    },
    tick: (rows, now) => {
      if (dueAt === undefined || now < dueAt) return
      dueAt = now + INTERVAL_MS
      report(rows.filter((row) => !isPending(row) || now - row.since >= INTERVAL_MS))
    },
    close: (rows) => report(rows.some(isPending) ? rows : rows.filter((row) => !row.isReleased)),
  }
}

const isUrgent = ({ phase }: ServiceRow): boolean => phase === 'failed' || phase === 'troubled'

const toLines = (rows: readonly ServiceRow[]): string[] =>
  [...new Set(rows.map(({ text }) => text))].map((text) => {
    const names = rows.flatMap((row) => (row.text === text ? row.name : []))
    return `${names.join(', ')}: ${text}`
  })
