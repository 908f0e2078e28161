type TimedLine = { time: string; stream: string }

/** Remembers how far a log was read, so that each line appears once although the log is reopened. */
export const createLogCursor = () => {
  /** By stream, because lines are in order only within one. */
  const times = new Map<string, string>()
  const position = (): string | undefined => [...times.values()].sort()[0]
  return {
    /** The time from which to read again; undefined before the first line. */
    position,
    /** Starts a reading. The result tells whether a line is new, and moves the cursor past it. */
    resume: (): ((line: TimedLine) => boolean) => {
      // Compared with earlier readings only, since new lines may share a time.
      const [seen, earliest] = [new Map(times), position()]
      return ({ time, stream }) => {
        const seenUntil = seen.get(stream) ?? earliest
        if (seenUntil !== undefined && time <= seenUntil) return false
        // Two containers may write at once, and their lines arrive in any order.
        if (time > (times.get(stream) ?? '')) times.set(stream, time)
        return true
      }
    },
  }
}

export type LogCursor = ReturnType<typeof createLogCursor>
