import { quickHash } from '../../lib/hash.ts'

/** All of 127.0.0.0/8 is loopback, and no other software is known to use this part of it. */
export const VIRTUAL_PREFIX = '127.77.'
/** The addresses of Compose services and their replicas. */
export const SERVICE_SUBNET = '127.76.0.0/16'
/** Both of these. */
export const VIRTUAL_SUBNET = '127.76.0.0/15'

const SUBNET_SIZE = 0x10000

/**
 * Gives each name an address that is the same on every node and over time, since programs may cache
 * it. On a rare hash collision, the name that sorts later gets the next free address.
 */
export const assignVirtualAddresses = (names: Iterable<string>): ReadonlyMap<string, string> => {
  const taken = new Set<number>()
  const addresses = new Map<string, string>()
  for (const name of [...new Set(names)].sort()) {
    let offset = quickHash(name) % SUBNET_SIZE
    while (taken.has(offset)) offset = (offset + 1) % SUBNET_SIZE
    taken.add(offset)
    addresses.set(name, `${VIRTUAL_PREFIX}${offset >> 8}.${offset & 0xff}`)
  }
  return addresses
}
