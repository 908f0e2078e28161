import type { VariableUse } from '../../spec/compose/variable-uses.ts'
import { formatModel, type ModelFormat } from './format-model.ts'

const TITLES = ['NAME', 'REQUIRED', 'DEFAULT VALUE', 'ALTERNATE VALUE']
const MIN_COLUMN_WIDTH = 20
const GAP = 3

/** A table, or in the given format an object with Compose's field names. */
export const formatVariables = (uses: readonly VariableUse[], format?: ModelFormat): string => {
  if (format === undefined) return formatColumns([TITLES, ...uses.map(toRow)])
  const entries = uses.map((use) => {
    const fields = Object.entries({
      Name: use.name,
      DefaultValue: use.defaultValue,
      PresenceValue: use.alternateValue,
      Required: use.isRequired,
    }).map(([key, value]) => [format === 'yaml' ? key.toLowerCase() : key, value])
    return [use.name, Object.fromEntries(fields)]
  })
  return formatModel(Object.fromEntries(entries), format)
}

const toRow = (use: VariableUse): string[] => [
  use.name,
  `${use.isRequired}`,
  use.defaultValue,
  use.alternateValue,
]

const formatColumns = (rows: readonly string[][]): string => {
  const widthOf = (column: number): number =>
    Math.max(MIN_COLUMN_WIDTH, ...rows.map((row) => (row[column]?.length ?? 0) + GAP))
  const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(widthOf(column))).join(''))
  return lines.map((line) => `${line.trimEnd()}\n`).join('')
}
