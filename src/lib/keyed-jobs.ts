/**
 * Runs one background job per key. `run` must not reject. Its signal aborts when the key is no
 * longer listed, or when `signal` aborts.
 */
export const createKeyedJobs = <Item>(
  run: (item: Item, signal: AbortSignal) => Promise<void>,
  signal: AbortSignal,
) => {
  const jobs = new Map<string, { item: Item; controller: AbortController }>()
  return {
    /** Starts the jobs of new keys and aborts the rest. A known key keeps its original item. */
    sync: (items: ReadonlyMap<string, Item>): void => {
      for (const [key, { controller }] of jobs) {
        if (items.has(key)) continue
        controller.abort()
        jobs.delete(key)
      }
      for (const [key, item] of items) {
        if (jobs.has(key)) continue
        const controller = new AbortController()
        jobs.set(key, { item, controller })
        void run(item, AbortSignal.any([signal, controller.signal]))
      }
    },
    /** Forgets a finished job, so that the next `sync` with its key runs it again. */
    forget: (key: string): void => void jobs.delete(key),
    items: (): Item[] => [...jobs.values()].map(({ item }) => item),
  }
}
