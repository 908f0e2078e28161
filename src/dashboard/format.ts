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
