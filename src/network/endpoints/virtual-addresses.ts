/** All of 127.0.0.0/8 is a machine's own; nobody else is known to use this part of it. */
export const VIRTUAL_PREFIX = '127.77.'
export const VIRTUAL_SUBNET = `${VIRTUAL_PREFIX}0.0/16`

const PLACES = 0x10000

/** FNV-1a, mixed so that the lower half depends on each letter. */
const placeOf = (name: string): number => {
  let hash = 0x811c9dc5
  for (let at = 0; at < name.length; at++) {
    hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193)
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return (hash ^ (hash >>> 13)) & 0xffff
}

const ipOf = (place: number): string => `${VIRTUAL_PREFIX}${place >> 8}.${place & 0xff}`

/**
 * An address for each name, the same on every node and at every time: programs may keep it. Where two
 * names meet, which is rare, the one that comes later in the alphabet gets the next address.
 */
export const assignVirtualAddresses = (names: Iterable<string>): ReadonlyMap<string, string> => {
  const taken = new Set<number>()
  const found = new Map<string, string>()
  for (const name of [...new Set(names)].sort()) {
    let place = placeOf(name)
    while (taken.has(place)) place = (place + 1) % PLACES
    taken.add(place)
    found.set(name, ipOf(place))
  }
  return found
}
