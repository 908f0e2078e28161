const sorted = (samples: readonly number[]): number[] => {
  if (samples.length === 0) throw new RangeError('no samples')
  return [...samples].sort((a, b) => a - b)
}

/** The middle sample, or the mean of the two middle samples. */
export const median = (samples: readonly number[]): number => {
  const ordered = sorted(samples)
  const high = Math.floor(ordered.length / 2)
  const low = ordered.length % 2 === 0 ? high - 1 : high
  return (ordered[low]! + ordered[high]!) / 2
}

/** The smallest sample that at least 95 % of them do not exceed (nearest rank). */
export const p95 = (samples: readonly number[]): number => {
  const ordered = sorted(samples)
  // Integer arithmetic: 0.95 * 20 is slightly above 19 in floating point.
  return ordered[Math.ceil((95 * ordered.length) / 100) - 1]!
}

/** The smallest sample that at least 99 % of them do not exceed (nearest rank). */
export const p99 = (samples: readonly number[]): number => {
  const ordered = sorted(samples)
  return ordered[Math.ceil((99 * ordered.length) / 100) - 1]!
}

export const max = (samples: readonly number[]): number => sorted(samples).at(-1)!
