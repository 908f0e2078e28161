/** The counters of one container. Those with the same `name`, such as two versions of a replica, add up. */
export type UsageReading = {
  id: string
  name: string
  cpuMs: number
  memory: number
  /** How many connections the forwarder has led there, by each of its counters. */
  connections: ReadonlyMap<string, number>
}

/** One minute, by its start in Unix ms. `cpu`: percent of a core; `memory`: the most bytes. */
export type UsageMinute = { at: number; cpu: number; memory: number; connections: number }

/** By the name of a child, by `PROJECT/SERVICE/NUMBER`, and with an empty name the node itself. */
export type UsageHistory = Readonly<Record<string, readonly UsageMinute[]>>

export const MINUTE_MS = 60_000
export const HISTORY_MINUTES = 60
export const MAX_USAGE_NAMES = 200

type Sums = Omit<UsageMinute, 'cpu'> & { ms: number; cpuMs: number }

/** A counter that has gone down has begun anew. */
const growth = (now: number, before = 0): number => (now < before ? now : now - before)

/** What the containers of a node have used in the last hour. */
export const createUsageHistory = () => {
  const kept = new Map<string, Sums[]>()
  let last: { clock: number; readings: ReadonlyMap<string, UsageReading> } | undefined

  const sumsOf = (name: string, at: number): Sums => {
    const all = kept.get(name) ?? []
    const sums = all.find((one) => one.at === at) ?? {
      at,
      ms: 0,
      cpuMs: 0,
      memory: 0,
      connections: 0,
    }
    // At the end, so that the names that were not seen longest go first.
    kept.delete(name)
    kept.set(name, [
      ...all.filter((one) => one.at < at && one.at > at - HISTORY_MINUTES * MINUTE_MS),
      sums,
    ])
    return sums
  }

  return {
    /** The first call only notes the counters. `clock` in Unix ms. */
    add: (readings: readonly UsageReading[], clock: number): void => {
      const before = last
      last = { clock, readings: new Map(readings.map((one) => [one.id, one])) }
      if (!before || clock <= before.clock) return
      const at = clock - (clock % MINUTE_MS)
      for (const name of new Set(readings.map((one) => one.name))) {
        const sums = sumsOf(name, at)
        let memory = 0
        for (const now of readings.filter((one) => one.name === name)) {
          const then = before.readings.get(now.id)
          memory += now.memory
          sums.cpuMs += growth(now.cpuMs, then?.cpuMs)
          for (const [counter, count] of now.connections)
            sums.connections += growth(count, then?.connections.get(counter))
        }
        sums.ms += clock - before.clock
        sums.memory = Math.max(sums.memory, memory)
      }
      for (const [name, all] of kept) {
        const isOld = all.every((one) => one.at <= at - HISTORY_MINUTES * MINUTE_MS)
        if (isOld || kept.size > MAX_USAGE_NAMES) kept.delete(name)
      }
    },
    show: (): UsageHistory =>
      Object.fromEntries(
        [...kept].map(([name, all]) => [
          name,
          all.map(({ ms, cpuMs, ...rest }) => ({
            ...rest,
            cpu: Math.round((1e4 * cpuMs) / ms) / 100,
          })),
        ]),
      ),
  }
}
