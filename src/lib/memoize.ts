/** Caches `compute` for frozen objects. After a change in a cluster of 1,000, all members but one are the same objects. */
export const memoizeFrozen = <Key extends object, Value>(compute: (key: Key) => Value) => {
  const cache = new WeakMap<Key, Value>()
  return (key: Key): Value => {
    const cached = cache.get(key)
    if (cached !== undefined) return cached
    const value = compute(key)
    if (Object.isFrozen(key)) cache.set(key, value)
    return value
  }
}

export const hasSameItems = <T>(a: readonly T[], b: readonly T[]): boolean =>
  a.length === b.length && a.every((item, i) => item === b[i])

/** Caches the last result for each object, for as long as the other arguments stay identical. */
export const memoizeByKey = <Key extends object, Rest extends unknown[], Value>(
  compute: (key: Key, ...rest: Rest) => Value,
) => {
  const cache = new WeakMap<Key, { rest: Rest; value: Value }>()
  return (key: Key, ...rest: Rest): Value => {
    const cached = cache.get(key)
    if (cached && hasSameItems(cached.rest, rest)) return cached.value
    const value = compute(key, ...rest)
    cache.set(key, { rest, value })
    return value
  }
}
