import { quickHash } from '../../lib/hash.ts'

/** The network of a host's replicas: the engine gives addresses of the lower half, services have the upper one. */
export type HostSubnet = {
  subnet: string
  gateway: string
  /** From which the engine takes the addresses of containers. */
  lower: string
  upper: string
  /** Of the host's node, in the upper half. */
  node: string
}

const toNumber = (ip: string): number =>
  ip.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)

const toIp = (number: number): string =>
  [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join('.')

/** Divides a subnet such as `172.18.0.0/16`; undefined: it is too small, or no IPv4. */
export const splitSubnet = (subnet: string): HostSubnet | undefined => {
  const [, ip = '', bits = ''] = /^(\d+(?:\.\d+){3})\/(\d+)$/.exec(subnet) ?? []
  const length = Number(bits)
  if (ip === '' || length > 27) return undefined
  const first = toNumber(ip)
  const half = 2 ** (31 - length)
  return {
    subnet,
    gateway: toIp(first + 1),
    lower: `${ip}/${length + 1}`,
    upper: `${toIp(first + half)}/${length + 1}`,
    node: toIp(first + 2 * half - 2),
  }
}

/**
 * An address of the upper half for each name. Programs may keep it, so a name that has one keeps it for ever,
 * even if nobody has the name for a while. Names for which there is no room are left out.
 */
export const allocateAddresses = (
  names: Iterable<string>,
  known: Readonly<Record<string, string>>,
  { upper, node }: Pick<HostSubnet, 'upper' | 'node'>,
): Record<string, string> => {
  const [ip = '', bits] = upper.split('/')
  const first = toNumber(ip)
  // Without the first one, which looks like a network's, the node's and the broadcast.
  const room = 2 ** (32 - Number(bits)) - 3
  const found = { ...known }
  const taken = new Set(Object.values(known))
  for (const name of new Set(names)) {
    if (found[name] !== undefined) continue
    if (taken.size >= room) break
    let place = quickHash(name) % room
    while (taken.has(toIp(first + 1 + place))) place = (place + 1) % room
    const address = toIp(first + 1 + place)
    if (address === node) continue
    found[name] = address
    taken.add(address)
  }
  return found
}
