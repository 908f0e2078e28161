/** Broadcasts items to any number of readers, each of which reads at its own pace. */
type Feed<T> = {
  publish(items: readonly T[]): void
  /** Buffers items from this call on, not from the first read. Ends when `signal` aborts. */
  read(signal: AbortSignal): AsyncGenerator<T, void, undefined>
}

/**
 * A reader that falls more than `limit` items behind gets the single item `overflowItem` in place of its
 * backlog. A slow reader thus costs little memory and still learns that something changed.
 */
export const createFeed = <T>({
  limit,
  overflowItem,
  onUse,
}: {
  limit: number
  overflowItem: T
  /** Called when the first reader arrives, and when the last one has left. */
  onUse?(isUsed: boolean): void
}): Feed<T> => {
  const readers = new Set<(items: readonly T[]) => void>()

  const read = (signal: AbortSignal) => {
    let queue: T[] = []
    let wake = () => {}
    const enqueue = (items: readonly T[]) => {
      const overflows = queue[0] === overflowItem || queue.length + items.length > limit
      queue = overflows ? [overflowItem] : [...queue, ...items]
      wake()
    }
    const unsubscribe = () => {
      if (readers.delete(enqueue) && readers.size === 0) onUse?.(false)
      signal.removeEventListener('abort', unsubscribe)
      wake()
    }
    if (!signal.aborted) {
      readers.add(enqueue)
      if (readers.size === 1) onUse?.(true)
      signal.addEventListener('abort', unsubscribe)
    }
    return (async function* () {
      try {
        while (!signal.aborted) {
          const [item] = queue.splice(0, 1)
          if (item !== undefined) yield item
          else {
            await new Promise<void>((resolve) => {
              wake = resolve
            })
          }
        }
      } finally {
        unsubscribe()
      }
    })()
  }

  return {
    publish: (items) => {
      if (items.length > 0) for (const enqueue of [...readers]) enqueue(items)
    },
    read,
  }
}

/** A feed without payload: readers only learn that something changed, and bursts are coalesced. */
export const createNotifier = () => {
  const feed = createFeed({ limit: 1, overflowItem: 'changed' })
  return { notify: (): void => feed.publish(['changed']), changes: feed.read }
}

type ChangeFeed = { changes(signal: AbortSignal): AsyncIterable<unknown> }

/**
 * Combines several sources into one that yields after a change of any. Bursts are coalesced. All
 * readers share one subscription to each source, which ends with the last of them.
 */
export const mergeChanges = (sources: readonly ChangeFeed[]): ChangeFeed['changes'] => {
  let subscriptions: AbortController | undefined
  const forward = async (source: ChangeFeed, signal: AbortSignal): Promise<void> => {
    for await (const _ of source.changes(signal)) feed.publish(['changed'])
  }
  const onUse = (isUsed: boolean): void => {
    subscriptions?.abort()
    if (!isUsed) return
    subscriptions = new AbortController()
    for (const source of sources) void forward(source, subscriptions.signal)
  }
  const feed = createFeed({ limit: 1, overflowItem: 'changed', onUse })
  return feed.read
}
