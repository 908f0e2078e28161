import { isIP } from 'node:net'
import { isMap } from 'yaml'
import type { ChildPort } from '../types.ts'
import { oneOf, parsePort } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  Hint,
  readFields,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { reportInvalid } from '../yaml/yaml-value.ts'

const LONGEST_RANGE = 100
const EXPECTED = 'a port such as "8080:80", "80" or "127.0.0.1:8080:80/udp"'

type LongPort = { target: number[]; published: number[]; protocol: 'tcp' | 'udp'; host_ip: string }

const range = scalar({
  expected: `a port, or a range of ${LONGEST_RANGE} at most`,
  schema: { type: ['string', 'integer'] },
  parse: (found) =>
    found.includes(':') ? new Hint('an address belongs into "host_ip"') : parseRange(found),
})

const longPort: FieldSpecs<LongPort> = {
  target: { shape: range, meaning: "The container's port.", required: true },
  published: { shape: range, meaning: "The host's port; absent: any free one." },
  protocol: { shape: oneOf(['tcp', 'udp']), meaning: 'tcp (default) or udp.' },
  host_ip: {
    shape: scalar({ expected: 'an IP address', parse: (ip) => (isIP(ip) ? ip : undefined) }),
    meaning: "The host's address to bind; absent: all.",
  },
}

const NO_EFFECT = 'leave it out, it would have no effect'
const advice = { mode: NO_EFFECT, name: NO_EFFECT, app_protocol: NO_EFFECT }

/** One entry of `ports`: a range gives several. */
export const ports: ValueParser<ChildPort[]> = shortOrLong(
  scalar({ expected: EXPECTED, schema: { type: ['string', 'integer'] }, parse: parsePorts }),
  {
    expected: EXPECTED,
    schema: fieldsSchema(longPort),
    read: (value) => {
      if (isMap(value.node) && /^[\d.:-]+$/.test(String(value.node.items[0]?.key))) {
        return reportInvalid(value, EXPECTED, { advice: 'leave out the space after the colon' })
      }
      const long = readFields<LongPort>(value, longPort, { advice })
      if (long?.target === undefined) return undefined
      const host = long.published ?? []
      const { protocol = 'tcp', host_ip } = long
      return (
        combine({ container: long.target, host, protocol, address: host_ip }) ?? mismatch(value)
      )
    },
  },
)

/** One entry of `expose`: the port of a child that is not published. */
export const exposed: ValueParser<ChildPort[]> = scalar({
  expected: 'a port such as "80" or "53/udp"',
  schema: { type: ['string', 'integer'] },
  parse: (found) => (found.includes(':') ? new Hint('to publish it use ports') : parsePorts(found)),
})

/** A port as Docker writes it: `80/tcp`. */
export const portKey = ({ container, protocol }: ChildPort): string => `${container}/${protocol}`

/** `ip:host:container/protocol`, from the right; ranges of equal length on both sides. */
function parsePorts(found: string): ChildPort[] | Hint | undefined {
  const [, front, address, host, range, protocol = 'tcp'] =
    /^((?:(\[[^\]]*\]|[\d.]+):)?([\d-]*):)?([\d-]+)(?:\/(tcp|udp))?$/i.exec(found) ?? []
  if (/\/sctp$/i.test(found)) return new Hint('only tcp and udp are known')
  if (range === undefined) return undefined
  const container = parseRange(range)
  const published = host === undefined || host === '' ? [] : parseRange(host)
  if (container === undefined || published === undefined) return undefined
  if (front === ':') return undefined
  const bare = address?.replace(/^\[|\]$/g, '')
  if (bare !== undefined && isIP(bare) === 0) return new Hint(`"${bare}" is not an IP address`)
  const wanted = { container, host: published, protocol: protocol.toLowerCase(), address: bare }
  return combine(wanted) ?? new Hint('both ranges must have the same length')
}

type Wanted = { container: number[]; host: number[]; protocol: string; address: string | undefined }

const combine = ({ container, host, protocol, address }: Wanted): ChildPort[] | undefined => {
  if (host.length > 0 && host.length !== container.length) return undefined
  return container.map((port, index) => ({
    container: port,
    protocol: protocol === 'udp' ? 'udp' : 'tcp',
    ...(host[index] === undefined ? {} : { host: host[index] }),
    ...(address === undefined ? {} : { address }),
  }))
}

const mismatch = (value: Parameters<typeof reportInvalid>[0]): undefined =>
  reportInvalid(value, 'target and published of the same length')

function parseRange(found: string): number[] | undefined {
  const [first, last, more] = found.split('-').map((each) => parsePort(each))
  if (first === undefined || more !== undefined) return undefined
  if (!found.includes('-')) return [first]
  if (last === undefined || last < first || last - first >= LONGEST_RANGE) return undefined
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}
