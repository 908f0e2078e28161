// The addresses of a network that may be handed out. The scheduler asks about thousands of them in
// each pass, so this file computes with plain numbers.
import { sumBy } from 'es-toolkit'
import { addressAt, rangeSize } from '../../lib/ip.ts'
import type { NetworkDefinition, NetworkLayout } from '../../spec/service/networking.ts'
import { subnetConfig } from './definition.ts'
import { infrastructureRange, namedAddresses } from './layout.ts'

export type AddressPool = {
  /** How many addresses it has. */
  size: number
  has(address: string): boolean
  /** Each of its addresses once, beginning at `position`, a fraction of the range. */
  from(position: number): Generator<string>
}

export type AddressSpace = {
  /** For services and containers: `ip_range`, without what is reserved or fixed. */
  dynamic: AddressPool
  /** For the hosts' own addresses. The same pool, unless `ip_range` is too small to share. */
  transit: AddressPool
}

type Interval = { first: number; end: number }

export const createAddressSpace = (
  definition: NetworkDefinition,
  layout: NetworkLayout,
  fixed: readonly string[],
): AddressSpace => {
  const { subnet, router, dockerRange, exportRange } = layout
  const named = new Set([router, ...namedAddresses(definition, layout, fixed)].map(toNumber))
  const reserved = exportRange ? [dockerRange, exportRange] : [dockerRange]
  const range = subnetConfig(definition, 4)?.ipRange ?? subnet
  const area = infrastructureRange(definition, subnet)
  const dynamic = createPool(range, reserved, named)
  const transit = area === range ? dynamic : createPool(area, [...reserved, range], named)
  return { dynamic, transit: transit.size > 0 ? transit : dynamic }
}

/** The first address of the pool from `position` on that `isFree` accepts. */
export const findAddress = (
  pool: AddressPool,
  position: number,
  isFree: (address: string) => boolean,
): string | undefined => {
  for (const address of pool.from(position)) if (isFree(address)) return address
  return undefined
}

const createPool = (
  range: string,
  reservedRanges: readonly string[],
  named: ReadonlySet<number>,
): AddressPool => {
  const whole = toInterval(range)
  const length = whole.end - whole.first
  const reserved = reservedRanges.map(toInterval).filter(({ first }) => isIn(whole, first))
  const isUnreserved = (value: number): boolean =>
    isIn(whole, value) && !reserved.some((interval) => isIn(interval, value))
  const isUsable = (value: number): boolean => isUnreserved(value) && !named.has(value)
  const reservedCount = sumBy(reserved, ({ first, end }) => end - first)
  return {
    size: length - reservedCount - [...named].filter(isUnreserved).length,
    has: (address) => isUsable(toNumber(address)),
    *from(position) {
      const start = Math.floor(position * length)
      for (let step = 0; step < length; step++) {
        const value = whole.first + ((start + step) % length)
        if (isUsable(value)) yield toAddress(value)
      }
    },
  }
}

const isIn = ({ first, end }: Interval, value: number): boolean => value >= first && value < end

const toInterval = (range: string): Interval => {
  const first = toNumber(addressAt(range, 0))
  return { first, end: first + rangeSize(range) }
}

const [DOT, ZERO] = ['.'.charCodeAt(0), '0'.charCodeAt(0)]

/** Splitting the text would be most of the cost of a pass. */
const toNumber = (address: string): number => {
  let [value, octet] = [0, 0]
  for (let index = 0; index < address.length; index++) {
    const code = address.charCodeAt(index)
    if (code === DOT) value = (value + octet) * 256
    octet = code === DOT ? 0 : octet * 10 + code - ZERO
  }
  return value + octet
}

const toAddress = (value: number): string =>
  [24, 16, 8, 0].map((shift) => (value >>> shift) & 255).join('.')
