const NS: Record<string, number> = {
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

/** `1m30s` in nanoseconds; undefined: it is no time. */
export const parseDurationNs = (text: string): number | undefined => {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ns|us|µs|ms|s|m|h|d|w)/g)]
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) {
    return text === '0' ? 0 : undefined
  }
  return parts.reduce((sum, [, count, unit = 's']) => sum + Number(count) * (NS[unit] ?? 0), 0)
}

/** As Compose writes a time: `1m30s`, `500ms`, `1h0m0s`. */
export const formatDurationNs = (ns: number): string => {
  if (ns === 0) return '0s'
  for (const unit of ['ns', 'µs', 'ms'] as const) {
    const next = { ns: 1e3, µs: 1e6, ms: 1e9 }[unit]
    if (ns < next) return `${ns / (NS[unit] ?? 1)}${unit}`
  }
  const [hours, minutes] = [Math.floor(ns / 3_600e9), Math.floor((ns % 3_600e9) / 60e9)]
  const seconds = `${(ns % 60e9) / 1e9}s`
  if (hours > 0) return `${hours}h${minutes}m${seconds}`
  return minutes > 0 ? `${minutes}m${seconds}` : seconds
}

const POWERS = 'bkmgtp'

/** `64M` in bytes; undefined: it is no size. */
export const parseBytes = (text: string): number | undefined => {
  // No limit.
  if (text === '-1') return -1
  const [, count, unit] = /^(\d+(?:\.\d+)?) ?(?:([kmgtp])i?b?|b)?$/i.exec(text.trim()) ?? []
  if (count === undefined) return undefined
  return Math.floor(Number(count) * 1024 ** POWERS.indexOf(unit?.toLowerCase() ?? 'b'))
}
