import { sumBy } from 'es-toolkit'

// The one parser of durations and the one parser of sizes. serfnode.yml, Compose files and
// command-line options accept different units, so each caller passes its own syntax.

const NANOSECONDS = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3_600e9,
  d: 86_400e9,
  w: 604_800e9,
}

type DurationUnit = keyof typeof NANOSECONDS

export type DurationSyntax = {
  /** The accepted units; all by default. */
  units?: readonly DurationUnit[]
  /** The unit of a bare number. By default a bare number is invalid. */
  defaultUnit?: DurationUnit
  /** Whether terms can be chained, as in `1m30s`; true by default. */
  compound?: boolean
}

const NUMBER = '\\d+(?:\\.\\d+)?'
// `ms` precedes `m` in NANOSECONDS, so the longer unit matches first.
const TERM = `(${NUMBER})(${Object.keys(NANOSECONDS).join('|')})`
const BARE_NUMBER = new RegExp(`^${NUMBER}$`)
export const DURATION = new RegExp(`^(?:${TERM})+$`)
const TERMS = new RegExp(TERM, 'g')

/**
 * Converts a duration such as `1m30s` to `resultUnit`, without rounding. Undefined if it is
 * invalid.
 */
export const parseDuration = (
  text: string,
  resultUnit: DurationUnit,
  { units, defaultUnit, compound = true }: DurationSyntax = {},
): number | undefined => {
  const input = defaultUnit && BARE_NUMBER.test(text) ? `${text}${defaultUnit}` : text
  if (!DURATION.test(input)) return undefined
  const terms = [...input.matchAll(TERMS)].map(([, amount, unit]) => ({
    amount: Number(amount),
    unit: unit as DurationUnit,
  }))
  if (terms.length > 1 && !compound) return undefined
  if (units && terms.some(({ unit }) => !units.includes(unit))) return undefined
  const scale = NANOSECONDS[resultUnit]
  return sumBy(terms, ({ amount, unit }) => amount * (NANOSECONDS[unit] / scale))
}

/** Formats nanoseconds as Go, and so Compose, does: `1m30s`, `500ms`, `1h0m0s`. */
export const formatGoDuration = (ns: number): string => {
  if (ns === 0) return '0s'
  for (const unit of ['ns', 'µs', 'ms'] as const) {
    if (ns < NANOSECONDS[unit] * 1000) return `${ns / NANOSECONDS[unit]}${unit}`
  }
  const hours = Math.floor(ns / NANOSECONDS.h)
  const minutes = Math.floor((ns % NANOSECONDS.h) / NANOSECONDS.m)
  const seconds = `${(ns % NANOSECONDS.m) / NANOSECONDS.s}s`
  if (hours > 0) return `${hours}h${minutes}m${seconds}`
  return minutes > 0 ? `${minutes}m${seconds}` : seconds
}

/** The index of a prefix is its power of 1024. */
const SIZE_PREFIXES = ['', 'k', 'm', 'g', 't', 'p']

/**
 * Converts a size such as `64m`, `64MB` or `1.5 GiB` to bytes, without rounding. All prefixes are
 * binary, as in Docker. Undefined if the size is invalid or its prefix is above `maxPrefix`.
 */
export const parseSize = (text: string, maxPrefix: 'g' | 'p' = 'p'): number | undefined => {
  const [, amount, prefix = ''] = /^(\d+(?:\.\d+)?) ?([kmgtp]?)i?b?$/i.exec(text) ?? []
  const power = SIZE_PREFIXES.indexOf(prefix.toLowerCase())
  if (amount === undefined || power > SIZE_PREFIXES.indexOf(maxPrefix)) return undefined
  return Number(amount) * 1024 ** power
}

const SIZE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB']

/** As `docker images` gives it: `78.1MB`. */
export const formatSize = (bytes: number): string => {
  const power = Math.max(
    0,
    SIZE_UNITS.findLastIndex((_, power) => bytes >= 1000 ** power),
  )
  return `${Number((bytes / 1000 ** power).toPrecision(3))}${SIZE_UNITS[power]}`
}

/** A duration in its largest sensible unit: `7s`, `12m`, `3h`, `9d`. */
export const formatAge = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 120) return `${seconds}s`
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)}m`
  if (seconds < 2 * 86_400) return `${Math.floor(seconds / 3600)}h`
  return `${Math.floor(seconds / 86_400)}d`
}
