type Reader<T> = {
  /** Its place among the sources, which decides between equal items. */
  rank: number
  rest: AsyncIterator<readonly T[]>
  /** What is read and not yet merged begins at `index`. */
  items: readonly T[]
  index: number
}

const BATCH_SIZE = 1_000

/** Merges sorted sources into one sorted stream. Both come in batches, and none is empty. */
export async function* mergeOrdered<T>(
  sources: readonly AsyncIterable<readonly T[]>[],
  isBefore: (a: T, b: T) => boolean,
): AsyncGenerator<T[], void, undefined> {
  /** The reader with the earliest item is the last. */
  const readers: Reader<T>[] = []
  const comesFirst = (a: Reader<T>, b: Reader<T>): boolean =>
    a.rank < b.rank
      ? !isBefore(b.items[b.index]!, a.items[a.index]!)
      : isBefore(a.items[a.index]!, b.items[b.index]!)
  const insert = (reader: Reader<T>): void => {
    let [low, high] = [0, readers.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (comesFirst(reader, readers[middle]!)) low = middle + 1
      else high = middle
    }
    readers.splice(low, 0, reader)
  }

  let unopened = sources.length
  const open = async (source: AsyncIterable<readonly T[]>, rank: number): Promise<void> => {
    const rest = source[Symbol.asyncIterator]()
    const batches = [await rest.next()]
    // A source that has not opened may wait for this one's connection, as in the pool of ssh.
    for (unopened--; unopened > 0 && !batches.at(-1)!.done; ) batches.push(await rest.next())
    const items = batches.flatMap(({ value = [] }): T[] => value)
    if (items.length > 0) insert({ rank, rest, items, index: 0 })
  }
  await Promise.all(sources.map(open))

  const merged: T[] = []
  for (let reader = readers.pop(); reader; reader = readers.pop()) {
    if (merged.push(reader.items[reader.index++]!) === BATCH_SIZE) yield merged.splice(0)
    if (reader.index === reader.items.length)
      [reader.items, reader.index] = [(await reader.rest.next()).value ?? [], 0]
    if (reader.items.length > 0) insert(reader)
  }
  if (merged.length > 0) yield merged
}
