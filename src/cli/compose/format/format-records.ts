// Docker's `--format`. Unlike our own tables, these never shorten a value, since scripts read them.

import type { Option } from 'commander'
import { printable, printableLines } from '../../../lib/terminal/printable.ts'
import { displayWidth } from '../../../lib/terminal/text-width.ts'
import { option } from '../../command.ts'
import { parseTemplate, type TemplateNode } from './parse-template.ts'
import { renderTemplate } from './render-template.ts'

export type TableLayout = {
  /** The fields of the default table. */
  columns: readonly string[]
  /** By field. Default: its name in capitals, with spaces between the words. */
  titles: Readonly<Record<string, string>>
}

export const formatOption = (): Option =>
  option('--format <format>', "table, json, or a Go template such as 'table {{.Name}}'")

/** Lines of cells. A column is as wide as its longest cell and the gap, and at least `minWidth`. */
export const alignColumns = (
  rows: readonly (readonly string[])[],
  { minWidth, gap }: { minWidth: number; gap: number },
): string => {
  const cells = rows.map((row) => row.map(printable))
  const widths: number[] = []
  for (const row of cells) {
    for (const [column, cell] of row.entries())
      widths[column] = Math.max(widths[column] ?? minWidth, displayWidth(cell) + gap)
  }
  const pad = (cell: string, column: number): string =>
    cell + ' '.repeat(widths[column]! - displayWidth(cell))
  return cells.map((row) => `${row.map(pad).join('').trimEnd()}\n`).join('')
}

/** Each action is titled after the first field that it uses. */
const renderHeader = (nodes: readonly TemplateNode[], { titles }: TableLayout): string =>
  nodes
    .map((node) => {
      if (node.type === 'text') return node.text
      const [name = ''] = node.pipeline
        .flat()
        .flatMap((operand) => (operand.type === 'field' ? operand.path : []))
      return titles[name] ?? name.replace(/([a-z])([A-Z])/g, '$1 $2').toUpperCase()
    })
    .join('')

/** `json` gives one object per line. Throws CommandError `usage` if the template is invalid. */
export const formatRecords = (
  records: readonly object[],
  format: string | undefined,
  layout: TableLayout,
): string => {
  if (format === 'json') return records.map((record) => `${JSON.stringify(record)}\n`).join('')
  const defaultTable = `table ${layout.columns.map((name) => `{{.${name}}}`).join('\t')}`
  const text = !format || format === 'table' ? defaultTable : format
  const template = text.replace(/^table/, '').replace(/^ +| +$/g, '')
  const nodes = parseTemplate(template.replaceAll('\\t', '\t').replaceAll('\\n', '\n'))
  const lines = records.map((record) => renderTemplate(nodes, record))
  if (!text.startsWith('table')) return lines.map((line) => `${printableLines(line)}\n`).join('')
  const rows = [renderHeader(nodes, layout), ...lines]
    .flatMap((line) => line.split('\n'))
    .map((line) => line.split('\t'))
  return alignColumns(rows, { minWidth: 10, gap: 3 })
}
