/** `make`, called once for each frozen object. Of a thousand members, all but one are the same after a change. */
export const memoizeFrozen = <Key extends object, Value>(make: (key: Key) => Value) => {
  const made = new WeakMap<Key, Value>()
  return (key: Key): Value => {
    const kept = made.get(key)
    if (kept !== undefined) return kept
    const value = make(key)
    if (Object.isFrozen(key)) made.set(key, value)
    return value
  }
}
