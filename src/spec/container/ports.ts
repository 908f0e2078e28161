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

const MAX_RANGE_LENGTH = 100
const EXPECTED = 'a port such as "8080:80", "80" or "127.0.0.1:8080:80/udp"'

type LongPort = { target: number[]; published: number[]; protocol: 'tcp' | 'udp'; host_ip: string }

const range = scalar({
  expected: `a port, or a range of ${MAX_RANGE_LENGTH} at most`,
  schema: { type: ['string', 'integer'] },
  parse: (text) =>
    text.includes(':') ? new Hint('put the address in "host_ip"') : parseRange(text),
})

const portFields: FieldSpecs<LongPort> = {
  target: { parser: range, description: 'The container port.', required: true },
  published: { parser: range, description: 'The host port. Defaults to any free port.' },
  protocol: { parser: oneOf(['tcp', 'udp']), description: '`tcp` (the default) or `udp`.' },
  host_ip: {
    parser: scalar({ expected: 'an IP address', parse: (ip) => (isIP(ip) ? ip : undefined) }),
    description: 'The host address to bind. Defaults to all addresses.',
  },
}

const NO_EFFECT = 'remove it: it would have no effect'
const hints = { mode: NO_EFFECT, name: NO_EFFECT, app_protocol: NO_EFFECT }

/** An entry of `ports`. A range expands to several ports. */
export const ports: ValueParser<ChildPort[]> = shortOrLong(
  scalar({ expected: EXPECTED, schema: { type: ['string', 'integer'] }, parse: parsePorts }),
  {
    expected: EXPECTED,
    schema: fieldsSchema(portFields),
    read: (value) => {
      if (isMap(value.node) && /^[\d.:-]+$/.test(String(value.node.items[0]?.key))) {
        return reportInvalid(value, EXPECTED, { hint: 'leave out the space after the colon' })
      }
      const long = readFields<LongPort>(value, portFields, { hints })
      if (long?.target === undefined) return undefined
      const host = long.published ?? []
      const { protocol = 'tcp', host_ip } = long
      return (
        expandRanges({ container: long.target, host, protocol, address: host_ip }) ??
        reportRangeMismatch(value)
      )
    },
  },
)

/** An entry of `expose`: a port that is not published on the host. */
export const exposed: ValueParser<ChildPort[]> = scalar({
  expected: 'a port such as "80" or "53/udp"',
  schema: { type: ['string', 'integer'] },
  parse: (text) => (text.includes(':') ? new Hint('to publish it use ports') : parsePorts(text)),
})

/** Formats a port as Docker does: `80/tcp`. */
export const portKey = ({ container, protocol }: ChildPort): string => `${container}/${protocol}`

/**
 * Parses `[[ip:]host:]container[/protocol]`. Host and container ranges must have the same length.
 */
function parsePorts(text: string): ChildPort[] | Hint | undefined {
  const [, prefix, address, host, range, protocol = 'tcp'] =
    /^((?:(\[[^\]]*\]|[\d.]+):)?([\d-]*):)?([\d-]+)(?:\/(tcp|udp))?$/i.exec(text) ?? []
  if (/\/sctp$/i.test(text)) return new Hint('only tcp and udp are supported')
  if (range === undefined) return undefined
  const container = parseRange(range)
  const published = host === undefined || host === '' ? [] : parseRange(host)
  if (container === undefined || published === undefined) return undefined
  if (prefix === ':') return undefined
  const ip = address?.replace(/^\[|\]$/g, '')
  if (ip !== undefined && isIP(ip) === 0) return new Hint(`"${ip}" is not an IP address`)
  const ranges = { container, host: published, protocol: protocol.toLowerCase(), address: ip }
  return expandRanges(ranges) ?? new Hint('both ranges must have the same length')
}

type PortRanges = {
  container: number[]
  host: number[]
  protocol: string
  address: string | undefined
}

const expandRanges = ({
  container,
  host,
  protocol,
  address,
}: PortRanges): ChildPort[] | undefined => {
  if (host.length > 0 && host.length !== container.length) return undefined
  return container.map((port, index) => ({
    container: port,
    protocol: protocol === 'udp' ? 'udp' : 'tcp',
    ...(host[index] === undefined ? {} : { host: host[index] }),
    ...(address === undefined ? {} : { address }),
  }))
}

const reportRangeMismatch = (value: Parameters<typeof reportInvalid>[0]): undefined =>
  reportInvalid(value, 'target and published of the same length')

function parseRange(text: string): number[] | undefined {
  const [first, last, more] = text.split('-').map((part) => parsePort(part))
  if (first === undefined || more !== undefined) return undefined
  if (!text.includes('-')) return [first]
  if (last === undefined || last < first || last - first >= MAX_RANGE_LENGTH) return undefined
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}
