import { escapeRegExp, isPlainObject, mapValues } from 'es-toolkit'

const UNITS = [
  ['TB', 1e12],
  ['GB', 1e9],
] as const

export const formatBytes = (bytes: number): string => {
  const [unit, size] = UNITS.find(([, least]) => bytes >= least) ?? ['MB', 1e6]
  return `${(bytes / size).toFixed(bytes < 10 * size ? 1 : 0)} ${unit}`
}

/** The top of a chart's axis: the least of 1, 2, 5, 10, 20, ... that holds `peak`. */
export const axisMaximum = (peak: number): number => {
  const magnitude = 10 ** Math.floor(Math.log10(Math.max(1, peak)))
  return magnitude * ([1, 2, 5].find((step) => step * magnitude >= peak) ?? 10)
}

/** The text before the first match, the match, and the rest. Lower case may have another length, as for `İ`. */
export const splitAtMatch = (line: string, search: string): string[] | undefined => {
  const match = new RegExp(escapeRegExp(search), 'iu').exec(line)
  if (!match) return undefined
  return [line.slice(0, match.index), match[0], line.slice(match.index + match[0].length)]
}

/** Logs and commands stay as they are, and so do ids. */
const VERBATIM_FIELDS = ['line', 'lines', 'output', 'command', 'id']

/** Nodes write the times in their sentences in UTC. This rewrites them in all of a response, up to a quoted log line. */
export const replaceUtcTimes = (value: unknown, format: (time: string) => string): unknown => {
  if (typeof value === 'string')
    return value.replace(/“.*|(?<= )\d{4}-\d\d-\d\dT[\d:.]+Z/gs, (found) =>
      Number.isNaN(Date.parse(found)) || found.startsWith('“') ? found : format(found),
    )
  if (Array.isArray(value)) return value.map((each) => replaceUtcTimes(each, format))
  if (!isPlainObject(value)) return value
  return mapValues(value, (each, field) =>
    VERBATIM_FIELDS.includes(String(field)) ? each : replaceUtcTimes(each, format),
  )
}
