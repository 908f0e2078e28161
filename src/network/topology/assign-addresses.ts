import { quickHash } from '../../lib/hash.ts'
import { addressAt, contains, isAddress, rangeSize } from '../../lib/ip.ts'

export type AddressesByKey = Readonly<Record<string, string>>

/**
 * Gives each key an address of an IPv4 range, and frees those of all other keys. A key keeps its
 * `known` address. A new key starts at its hash, so it gets the same address even if `known` was
 * lost, and rarely one that was just freed. The last keys are left out if the range is full.
 */
export const assignAddresses = (
  keys: readonly string[],
  range: string,
  known: AddressesByKey = {},
): AddressesByKey => {
  const assigned = new Map(
    keys.flatMap((key) => {
      const address = known[key] ?? ''
      return isAddress(address) && contains(range, address) ? [[key, address] as const] : []
    }),
  )
  const taken = new Set(assigned.values())
  // The first and the last address may be the subnet's own and its broadcast address.
  const capacity = rangeSize(range) - 2
  const candidate = (index: number): string => addressAt(range, 1 + (index % capacity))
  for (const key of keys) {
    if (assigned.has(key) || taken.size >= capacity) continue
    let index = quickHash(key)
    while (taken.has(candidate(index))) index++
    assigned.set(key, candidate(index))
    taken.add(candidate(index))
  }
  return Object.fromEntries(assigned)
}
