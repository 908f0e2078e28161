/** Durations of an operation that may time out. A timeout counts as the limit, and is reported. */
export type Durations = {
  samples: number[]
  /** Records a run from `began` to `at`. An undefined `at` is a timeout. */
  add: (startedAt: number, at: number | undefined) => void
  /** A suffix for the method text that says how many runs timed out. */
  timeoutNote: () => string
}

export const createDurations = (timeoutS: number): Durations => {
  const samples: number[] = []
  let timeouts = 0
  return {
    samples,
    add: (startedAt, at) => {
      if (at === undefined) timeouts += 1
      samples.push(at === undefined ? timeoutS : Math.max(0, at - startedAt) / 1000)
    },
    timeoutNote: () =>
      timeouts === 0
        ? ''
        : `; in ${timeouts} of ${samples.length} runs not within ${timeoutS} s, counted as ${timeoutS} s`,
  }
}

/** Returns the baseline of a figure, if it has any samples. */
export const baseline = (what: string, { samples, timeoutNote }: Durations) =>
  samples.length === 0 ? {} : { plain: { what: `${what}${timeoutNote()}`, samples } }
