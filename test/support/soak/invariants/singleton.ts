import type { Life } from '../evidence/journal.ts'
import type { Period } from './requests.ts'
import { formatTime } from './violation.ts'

/** From the freeze of a host until the cluster has recovered. Its singleton cannot know that it was replaced. */
export type Freeze = Period & { host: string }

const isExcused = (older: Life, overlap: Period, freezes: readonly Freeze[]): boolean =>
  freezes.some(
    ({ host, from, to }) => host === older.host && from <= overlap.from && overlap.to <= to,
  )

export const findDoubledSingletons = (
  lives: readonly Life[],
  freezes: readonly Freeze[],
  name = 'singleton',
): string[] => {
  const singletons = lives.filter(({ program }) => program === name)
  return singletons
    .sort((a, b) => a.from - b.from)
    .flatMap((older, index) =>
      singletons.slice(index + 1).flatMap((newer) => {
        const overlap = { from: newer.from, to: Math.min(older.to, newer.to) }
        if (overlap.from > overlap.to || isExcused(older, overlap, freezes)) return []
        const period = `from ${formatTime(overlap.from)} to ${formatTime(overlap.to)}`
        return `it ran on ${older.host} and on ${newer.host} ${period}`
      }),
    )
}
