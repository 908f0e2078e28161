// Without a terminal each progress message is a line, and an image transfer reports every second.

const MEGABYTES = /\d+(?: MB)? of (?:about |at most )?\d+ MB|\d+ MB so far/g
const FIRST_INTERVAL_MS = 10_000

export const withoutMegabytes = (message: string): string => message.replace(MEGABYTES, '')

/**
 * Returns a function that tells whether a message deserves a line: if it is a new step, or if only
 * its megabytes have changed and the step has lasted twice as long as at its last line.
 */
export const createTransferLineFilter = (now: () => number = () => performance.now()) => {
  let last: { message: string; step: string; startedAt: number; dueAt: number } | undefined
  return (message: string): boolean => {
    const [step, at] = [withoutMegabytes(message), now()]
    if (last?.step === step && (last.message === message || at < last.dueAt)) return false
    const startedAt = last?.step === step ? last.startedAt : at
    last = { message, step, startedAt, dueAt: at + Math.max(FIRST_INTERVAL_MS, at - startedAt) }
    return true
  }
}
