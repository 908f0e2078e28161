import type { Unit } from './figure.ts'

const DECIMALS: Record<Unit, number> = {
  s: 2,
  ms: 1,
  µs: 1,
  MB: 1,
  'MB/s': 0,
  '%': 2,
  '×': 2,
  '': 0,
}

/** The placeholder for a number that was not recorded. */
export const MISSING = '–'

export const formatValue = (value: number | undefined, unit: Unit, decimals?: number): string => {
  if (value === undefined) return MISSING
  return `${value.toFixed(decimals ?? DECIMALS[unit])}${unit === '' ? '' : ` ${unit}`}`
}

/** Rounds to the displayed precision. */
export const roundValue = (value: number, unit: Unit): number =>
  Number(value.toFixed(DECIMALS[unit]))
