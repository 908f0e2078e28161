// The CPU, memory and connections of a node's containers over the last hour, per minute.

/** One container's counters. Readings with the same `name`, such as two versions of a replica, add up. */
export type UsageReading = {
  id: string
  name: string
  /** The container's own name. */
  container?: string
  cpuMs: number
  memory: number
  /** Connections that the proxy has sent to the container, by proxy counter. */
  connections: ReadonlyMap<string, number>
  /** Connections that it has accepted through the router since the previous readings. */
  routedConnections?: number
}

/** `at`: the minute's start in Unix ms. `cpu`: percent of one core. `memory`: the peak in bytes. */
export type UsageMinute = { at: number; cpu: number; memory: number; connections: number }

/** By child name or by `PROJECT/SERVICE/NUMBER`. The empty name is the node itself. */
export type UsageHistory = Readonly<Record<string, readonly UsageMinute[]>>

export const MINUTE_MS = 60_000
export const HISTORY_MINUTES = 60
export const MAX_USAGE_NAMES = 200

type Bucket = Omit<UsageMinute, 'cpu'> & { elapsedMs: number; cpuMs: number }

/** A counter that has decreased was reset. */
const increase = (current: number, previous = 0): number =>
  current < previous ? current : current - previous

const isExpired = (bucket: Bucket, minute: number): boolean =>
  bucket.at <= minute - HISTORY_MINUTES * MINUTE_MS

const toMinute = ({ elapsedMs, cpuMs, ...rest }: Bucket): UsageMinute => ({
  ...rest,
  cpu: Math.round((1e4 * cpuMs) / elapsedMs) / 100,
})

export const createUsageHistory = () => {
  const series = new Map<string, Bucket[]>()
  let last: { clock: number; readings: ReadonlyMap<string, UsageReading> } | undefined

  const openBucket = (name: string, minute: number): Bucket => {
    const buckets = series.get(name) ?? []
    const bucket = buckets.find(({ at }) => at === minute) ?? {
      at: minute,
      elapsedMs: 0,
      cpuMs: 0,
      memory: 0,
      connections: 0,
    }
    const earlier = buckets.filter((other) => other.at < minute && !isExpired(other, minute))
    // Reinserted at the end, so that the least recently seen names are evicted first.
    series.delete(name)
    series.set(name, [...earlier, bucket])
    return bucket
  }

  const evict = (minute: number): void => {
    for (const [name, buckets] of series) {
      const isStale = buckets.every((bucket) => isExpired(bucket, minute))
      if (isStale || series.size > MAX_USAGE_NAMES) series.delete(name)
    }
  }

  return {
    /** The first call only sets the baseline of the counters. `clock` is in Unix ms. */
    add: (readings: readonly UsageReading[], clock: number): void => {
      const baseline = last
      last = { clock, readings: new Map(readings.map((reading) => [reading.id, reading])) }
      if (!baseline || clock <= baseline.clock) return
      const minute = clock - (clock % MINUTE_MS)
      for (const name of new Set(readings.map((reading) => reading.name))) {
        const bucket = openBucket(name, minute)
        let memory = 0
        for (const current of readings.filter((reading) => reading.name === name)) {
          const previous = baseline.readings.get(current.id)
          memory += current.memory
          bucket.cpuMs += increase(current.cpuMs, previous?.cpuMs)
          bucket.connections += current.routedConnections ?? 0
          for (const [counter, count] of current.connections) {
            bucket.connections += increase(count, previous?.connections.get(counter))
          }
        }
        bucket.elapsedMs += clock - baseline.clock
        bucket.memory = Math.max(bucket.memory, memory)
      }
      evict(minute)
    },
    snapshot: (): UsageHistory =>
      Object.fromEntries([...series].map(([name, buckets]) => [name, buckets.map(toMinute)])),
  }
}
