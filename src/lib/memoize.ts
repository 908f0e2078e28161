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
