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
}: {
  limit: number
  overflowItem: T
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
      readers.delete(enqueue)
      signal.removeEventListener('abort', unsubscribe)
      wake()
    }
    if (!signal.aborted) {
      readers.add(enqueue)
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
