/** Merges sorted sources into one sorted stream, buffering one item per source. */
export async function* mergeOrdered<T>(
  sources: readonly AsyncIterable<T>[],
  isBefore: (a: T, b: T) => boolean,
): AsyncGenerator<T, void, undefined> {
  const readers = sources.map((source) => source[Symbol.asyncIterator]())
  const heads = await Promise.all(readers.map((reader) => reader.next()))
  for (;;) {
    let first = -1
    for (const [index, head] of heads.entries()) {
      if (head.done) continue
      const earliest = heads[first]
      if (earliest === undefined || earliest.done || isBefore(head.value, earliest.value))
        first = index
    }
    const head = heads[first]
    const reader = readers[first]
    if (head === undefined || head.done || reader === undefined) return
    yield head.value
    heads[first] = await reader.next()
  }
}

export async function* toAsyncIterable<T>(items: readonly T[]): AsyncGenerator<T, void, undefined> {
  yield* items
}
