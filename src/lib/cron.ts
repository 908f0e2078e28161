// Cron expressions with five fields, or six if the first is seconds. Times are in Unix ms.
import { Cron } from 'croner'

export type CronTimes = {
  /** The first time after `time`. Undefined if there is none, as for February 30. */
  after(time: number): number | undefined
  /** The last time that is not after `until`. `first` must be such a time. */
  lastBetween(first: number, until: number): number
}

/** As in Debian's cron, either day field is enough only if neither begins with `*`. */
const needsBothDays = (expression: string): boolean => {
  const [day, , weekday] = expression.trim().split(/\s+/).slice(-3)
  return [day, weekday].some((field) => field?.startsWith('*'))
}

/** Throws if the expression is invalid. Without a zone, it is in UTC. */
export const parseCron = (expression: string, timezone?: string): CronTimes => {
  // The library would take this for a date, and `?` for the time at which it parses.
  if (/[:?]/.test(expression)) throw new Error('it must not contain : or ?')
  if (/@reboot/i.test(expression)) throw new Error('it names no time')
  const cron = new Cron(expression, {
    mode: '5-or-6-parts',
    domAndDow: needsBothDays(expression),
    // So `0 1,2 * * *` also runs once for each of its times when the clocks change.
    fixedTimeRule: 'no-wildcard',
    // An offset spares the agent the memory of the time zone database.
    ...(timezone === undefined ? { utcOffset: 0 } : { timezone }),
  })
  const after = (time: number): number | undefined => cron.nextRun(new Date(time))?.getTime()
  const lastBetween = (first: number, until: number): number => {
    const findDue = (time: number): number | undefined => {
      const next = after(time)
      return next !== undefined && next > time && next <= until ? next : undefined
    }
    // A bisection, because a clock that jumps may leave millions of times in between.
    let [last, end] = [first, until]
    while (end > last && findDue(last) !== undefined) {
      const middle = Math.floor((last + end) / 2)
      const due = findDue(middle)
      if (due === undefined) end = middle
      else last = due
    }
    return last
  }
  return { after, lastBetween }
}

export const isTimeZone = (name: string): boolean => {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name })
    // Only newer versions of Node.js take offsets such as +01:00.
    return /^[a-z]/i.test(name)
  } catch {
    return false
  }
}
