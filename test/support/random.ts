/** A seeded generator (mulberry32), so that a failing property test can be reproduced. */
export const createRandom = (seed: number) => {
  let state = seed >>> 0
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
  const below = (limit: number): number => Math.floor(next() * limit)
  const pick = <T>(list: readonly T[]): T => list[below(list.length)] as T
  const times = <T>(max: number, make: () => T): T[] => Array.from({ length: below(max + 1) }, make)
  return { next, below, pick, times }
}

export type TestRandom = ReturnType<typeof createRandom>
