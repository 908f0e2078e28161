// Arithmetic on IPv4 and IPv6 addresses and CIDR ranges. Check input with `isAddress` or `isCidr`
// first: the other functions throw on text that is neither.
import { isIP, SocketAddress } from 'node:net'

export type IpFamily = 4 | 6

type Range = { family: IpFamily; first: bigint; size: bigint }

const BITS = { 4: 32, 6: 128 } as const

/** Unlike `isIP`, this refuses a zone such as `%eth0`, which may hold any text. */
export const isAddress = (text: string, family?: IpFamily): boolean =>
  !text.includes('%') && (family ? isIP(text) === family : isIP(text) !== 0)

export const isCidr = (text: string, family?: IpFamily): boolean => {
  const [, address = '', length] = /^(.+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? []
  return isAddress(address, family) && Number(length) <= BITS[ipFamily(address)]
}

/** Of an address or a range. */
export const ipFamily = (text: string): IpFamily => (text.includes(':') ? 6 : 4)

export const prefixLength = (cidr: string): number => Number(cidr.split('/')[1])

/** The number of addresses. Not exact for an IPv6 range above 2^53. */
export const rangeSize = (cidr: string): number => Number(parseRange(cidr).size)

/** The address at `offset` from the start of the range. A negative offset counts from its end. */
export const addressAt = (cidr: string, offset: number | bigint): string => {
  const { family, first, size } = parseRange(cidr)
  return formatAddress(first + BigInt(offset) + (offset < 0 ? size : 0n), family)
}

/** The inverse of `addressAt`. */
export const offsetIn = (cidr: string, address: string): number =>
  Number(parseAddress(address) - parseRange(cidr).first)

/** The part number `index` of a range that is divided into ranges with the prefix `length`. */
export const subnetAt = (cidr: string, length: number, index: number | bigint): string =>
  `${addressAt(cidr, BigInt(index) << BigInt(BITS[ipFamily(cidr)] - length))}/${length}`

/** Whether two addresses or ranges have an address in common. */
export const overlaps = (a: string, b: string): boolean => {
  const [x, y] = [parseRange(a), parseRange(b)]
  return x.family === y.family && x.first < y.first + y.size && y.first < x.first + x.size
}

/** Whether an address or a range lies wholly in `cidr`. */
export const contains = (cidr: string, inner: string): boolean =>
  overlaps(cidr, inner) && parseRange(inner).size <= parseRange(cidr).size

const PRIVATE_RANGES = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10']

/** Of RFC 1918, or of the shared range that VPNs such as Tailscale use. False for any other text. */
export const isPrivateIpv4 = (text: string): boolean =>
  isAddress(text, 4) && PRIVATE_RANGES.some((range) => contains(range, text))

/** Finds the first item whose range contains an address or a range. It parses each item only once. */
export const createRangeLookup = <T>(
  items: readonly T[],
  rangeOf: (item: T) => string,
): ((inner: string) => T | undefined) => {
  const ranges = items.map((item) => parseRange(rangeOf(item)))
  return (inner) => {
    const { family, first, size } = parseRange(inner)
    const isAround = (range: Range): boolean =>
      range.family === family && range.first <= first && first + size <= range.first + range.size
    return items[ranges.findIndex(isAround)]
  }
}

/** The canonical spelling of an address, or of a range without its host bits. */
export const normalizeIp = (text: string): string =>
  text.includes('/') ? `${addressAt(text, 0)}/${prefixLength(text)}` : addressAt(text, 0)

/** `::ffff:a01:fe` for 10.1.0.254. What an IPv6 socket sends there leaves as IPv4. */
export const toMappedIpv6 = (ipv4: string): string =>
  new URL(`http://[::ffff:${ipv4}]`).hostname.slice(1, -1)

/** An address is a range of one. */
const parseRange = (text: string): Range => {
  const family = ipFamily(text)
  const [address = '', length = BITS[family]] = text.split('/')
  const size = 1n << BigInt(BITS[family] - Number(length))
  return { family, first: (parseAddress(address) / size) * size, size }
}

const parseAddress = (address: string): bigint => {
  if (!isAddress(address)) throw new TypeError(`${JSON.stringify(address)} is not an IP address`)
  if (ipFamily(address) === 4)
    return BigInt(address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0))
  // The URL parser rewrites an embedded IPv4 address in hexadecimal.
  const halves = new URL(`http://[${address}]`).hostname.slice(1, -1).split('::')
  const [head = [], tail = []] = halves.map((half) => (half === '' ? [] : half.split(':')))
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
  return BigInt(`0x${groups.map((group) => group.padStart(4, '0')).join('')}`)
}

const formatAddress = (value: bigint, family: IpFamily): string => {
  if (family === 4) return [24n, 16n, 8n, 0n].map((shift) => (value >> shift) & 255n).join('.')
  const address = value
    .toString(16)
    .padStart(32, '0')
    .replace(/(.{4})(?!$)/g, '$1:')
  return new SocketAddress({ address, family: 'ipv6' }).address
}
