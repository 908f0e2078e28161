/** A ring buffer of the latest run durations, for quantiles. */
export const createRunTimes = (size = 256) => {
  const ring = new Float64Array(size)
  let count = 0
  return {
    add: (ms: number): void => {
      ring[count++ % size] = ms
    },
    /**
     * The nearest-rank quantile in milliseconds, to two decimals; undefined before the first run.
     */
    quantile: (q: number): number | undefined => {
      const length = Math.min(count, size)
      if (length === 0) return undefined
      const sorted = ring.slice(0, length).sort()
      return Math.round(sorted[Math.max(0, Math.ceil(q * length) - 1)]! * 100) / 100
    },
  }
}
