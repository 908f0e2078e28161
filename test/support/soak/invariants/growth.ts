import { median } from '../../../../bench/report/stats.ts'
import type { Resources } from '../evidence/resources.ts'

/** Taken after each recovery, by host. */
export type Sample = Record<string, Resources>

/** The medians of the first and the last third of a run. */
export type Trend = { host: string; resource: keyof Resources; first: number; last: number }

/**
 * By how much each may grow. Heaps take a while to reach their size, logs grow, replicas move between hosts,
 * and the images of the last releases are kept.
 */
const ALLOWED: Resources = { memoryMb: 60, descriptors: 40, diskMb: 20, objects: 8, images: 25 }

/** With fewer, one busy moment would decide a median. */
const MIN_SAMPLES = 9

export const listTrends = (samples: readonly Sample[]): Trend[] => {
  const third = Math.ceil(samples.length / 3)
  return Object.keys(samples[0] ?? {}).flatMap((host) =>
    (Object.keys(ALLOWED) as (keyof Resources)[]).map((resource) => {
      const values = samples.flatMap((sample) => sample[host]?.[resource] ?? [])
      const [first, last] = [median(values.slice(0, third)), median(values.slice(-third))]
      return { host, resource, first, last }
    }),
  )
}

export const findGrowth = (samples: readonly Sample[]): string[] =>
  listTrends(samples.length < MIN_SAMPLES ? [] : samples)
    .filter(({ resource, first, last }) => last - first > ALLOWED[resource])
    .map(
      ({ host, resource, first, last }) => `${resource} on ${host} grew from ${first} to ${last}`,
    )
