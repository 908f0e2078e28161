// Names as they are written in a zone file.
import { ipFamily, prefixLength, subnetAt } from '../../lib/ip.ts'

const MAX_LABEL_BYTES = 63
const MAX_NAME_BYTES = 253
const PLAIN_NAME = /^(?:[\w-]{1,63}\.)+$/

/** The absolute name, with any special character escaped. Undefined if DNS cannot express it. */
export const toZoneFileName = (name: string): string | undefined => {
  const absolute = name.endsWith('.') ? name : `${name}.`
  if (Buffer.byteLength(absolute) > MAX_NAME_BYTES + 1) return undefined
  if (PLAIN_NAME.test(absolute)) return absolute
  const labels = absolute
    .slice(0, -1)
    .split('.')
    .map((label) => Buffer.from(label))
  if (labels.some(({ length }) => length === 0 || length > MAX_LABEL_BYTES)) return undefined
  return labels.map((label) => `${[...label].map(escapeByte).join('')}.`).join('')
}

const escapeByte = (byte: number): string => {
  const character = String.fromCharCode(byte)
  return /[\w-]/.test(character) ? character : `\\${String(byte).padStart(3, '0')}`
}

const BITS_PER_LABEL = { 4: 8, 6: 4 } as const

/** The reverse zones that together cover a range exactly. */
export const toReverseZones = (cidr: string): string[] => {
  const bits = BITS_PER_LABEL[ipFamily(cidr)]
  const labelCount = Math.ceil(prefixLength(cidr) / bits)
  const length = labelCount * bits
  return Array.from({ length: 2 ** (length - prefixLength(cidr)) }, (_, index) => {
    const [address = ''] = subnetAt(cidr, length, index).split('/')
    const suffix = ipFamily(cidr) === 4 ? 'in-addr.arpa.' : 'ip6.arpa.'
    return [...toLabels(address).slice(0, labelCount).reverse(), suffix].join('.')
  })
}

const toLabels = (address: string): string[] => {
  if (ipFamily(address) === 4) return address.split('.')
  const [head = [], tail = []] = address.split('::').map((half) => half.split(':').filter(Boolean))
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill(''), ...tail]
  return groups.flatMap((group) => [...group.padStart(4, '0')])
}
