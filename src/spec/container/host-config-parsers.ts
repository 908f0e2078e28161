import { isIP } from 'node:net'
import { isMap } from 'yaml'
import type { Device, ExtraHost, Gpu, Logging, Ulimit } from '../types.ts'
import { matching, singleLine, string } from '../yaml/scalars.ts'
import { suggest } from '../yaml/suggest.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  Hint,
  listOf,
  readFields,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { mapEntries, reportInvalid, scalarText, type YamlValue } from '../yaml/yaml-value.ts'
import { checkLabelName, keyValues } from './key-values.ts'

const limit = scalar<number>({
  expected: 'a number, or -1 for no limit',
  schema: { type: ['integer', 'string'], pattern: '^(-1|\\d+|unlimited)$' },
  parse: (found) => {
    if (found === '-1' || found === 'unlimited') return -1
    return /^\d{1,15}$/.test(found) ? Number(found) : undefined
  },
})

const limits: FieldSpecs<{ soft: number; hard: number }> = {
  soft: { shape: limit, meaning: 'What applies at first.', required: true },
  hard: { shape: limit, meaning: 'How far the child may raise it.', required: true },
}

const ULIMITS = [
  'core',
  'cpu',
  'data',
  'fsize',
  'locks',
  'memlock',
  'msgqueue',
  'nice',
  'nofile',
  'nproc',
  'rss',
  'rtprio',
  'rttime',
  'sigpending',
  'stack',
]

/** `nofile: 65535`, or `nofile: {soft: 1024, hard: 65535}`. */
export const ulimits: ValueParser<Ulimit[]> = {
  expected: 'a map such as nofile: 65535',
  schema: {
    type: 'object',
    propertyNames: { enum: ULIMITS },
    additionalProperties: { anyOf: [limit.schema, fieldsSchema(limits)] },
  },
  read: (value) => {
    const entries = mapEntries(value)
    if (entries === undefined) return reportInvalid(value, 'a map such as nofile: 65535')
    return entries.flatMap(({ key, at, value: below }) => {
      if (!ULIMITS.includes(key)) {
        const advice = suggest(key, ULIMITS).replace(/^; /, '')
        return reportInvalid(at, 'a limit such as nofile or memlock', { advice }) ?? []
      }
      const both = isMap(below.node) ? readFields(below, limits) : bothOf(limit.read(below))
      const { soft, hard } = both ?? {}
      if (soft === undefined || hard === undefined) return []
      const isAbove = hard !== -1 && (soft === -1 || soft > hard)
      if (isAbove) return reportInvalid(below, 'a soft limit that is not above the hard one') ?? []
      return [{ name: key, soft, hard }]
    })
  },
}

const bothOf = (found: number | undefined) =>
  found === undefined ? undefined : { soft: found, hard: found }

/** `name=value` as texts; what has no value is refused. */
export const stringMap = (expected: string): ValueParser<Record<string, string>> => {
  const shape = keyValues(expected, checkLabelName)
  return {
    ...shape,
    read: (value) => {
      const found = shape.read(value)
      return found && Object.fromEntries(found.map((one) => [one.name, one.value ?? '']))
    },
  }
}

const CDI = /^[\w.-]+\/[\w.-]+=[\w.:-]+$/
const PERMISSIONS = /^[rwm]{1,3}$/

const permissions = matching('some of the letters r, w and m', PERMISSIONS)

const longDevice: FieldSpecs<Required<Device>> = {
  source: {
    shape: singleLine('a path of the host', 4096),
    meaning: 'On the host.',
    required: true,
  },
  target: { shape: singleLine('a path', 4096), meaning: 'In the child; the same if it is absent.' },
  permissions: { shape: permissions, meaning: 'rwm if it is absent.' },
}

/** `/dev/ttyUSB0`, `/dev/ttyUSB0:/dev/modem:rw`, or a map. */
export const device: ValueParser<Device> = shortOrLong(
  scalar({
    expected: 'a device such as /dev/ttyUSB0 or /dev/ttyUSB0:/dev/modem:rw',
    parse: (found) => {
      if (CDI.test(found)) return { source: found }
      const [source = '', second, third, ...more] = found.split(':')
      if (!source.startsWith('/') || more.length > 0) return undefined
      if (second === undefined) return { source }
      // `/dev/fuse:rwm` has no place in the child.
      const isPlace = second.startsWith('/')
      const rights = isPlace ? third : second
      if (rights !== undefined && !PERMISSIONS.test(rights)) return new Hint('only r, w and m')
      return {
        source,
        ...(isPlace && { target: second }),
        ...(rights !== undefined && { permissions: rights }),
      }
    },
  }),
  {
    expected: 'a device',
    schema: fieldsSchema(longDevice),
    read: (value) => {
      const { source, ...rest } = readFields<Required<Device>>(value, longDevice) ?? {}
      return source === undefined ? undefined : { source, ...rest }
    },
  },
)

const gpuCount = scalar<number>({
  expected: 'a number, or all',
  schema: { type: ['integer', 'string'], pattern: '^(all|-1|\\d+)$' },
  parse: (found) => {
    if (found === 'all' || found === '-1') return -1
    return /^\d{1,4}$/.test(found) ? Number(found) : undefined
  },
})

const gpuFields: FieldSpecs<Required<Gpu>> = {
  driver: { shape: singleLine('a driver such as nvidia', 64), meaning: 'The driver.' },
  count: { shape: gpuCount, meaning: 'How many; all if neither this nor device_ids is given.' },
  device_ids: { shape: listOf(singleLine('the id of a device', 128)), meaning: 'Which ones.' },
  capabilities: { shape: listOf(singleLine('a capability', 64)), meaning: 'Such as `[utility]`.' },
  options: {
    shape: stringMap('options of the driver as a map'),
    meaning: 'Options of the driver.',
  },
}

const gpuList = listOf<Gpu>({
  expected: 'a map with driver, count and device_ids',
  schema: fieldsSchema(gpuFields),
  read: (value) => readFields<Required<Gpu>>(value, gpuFields),
})

/** `all`, or a list of requests, as in Compose. */
export const gpus: ValueParser<Gpu[]> = {
  expected: 'all, or a list of maps with count or device_ids',
  schema: { anyOf: [{ enum: ['all'] }, gpuList.schema] },
  read: (value) => (scalarText(value) === 'all' ? [{ count: -1 }] : gpuList.read(value)),
}

const loggingFields: FieldSpecs<Required<Logging>> = {
  driver: {
    shape: singleLine('a log driver such as json-file', 128),
    meaning: "Docker's log driver.",
  },
  options: {
    shape: stringMap('options of the driver as a map'),
    meaning: 'Options of the driver.',
  },
}

export const logging: ValueParser<Logging> = {
  expected: 'a map with driver and options',
  schema: fieldsSchema(loggingFields),
  read: (value) => readFields<Required<Logging>>(value, loggingFields),
}

const HOST = /^(?!\d+$)[a-z0-9_](?:[a-z0-9_.-]{0,251}[a-z0-9_])?$/i
const EXTRA_HOST = 'a name with its address, such as "printer=10.0.0.9"'

const extraHost = (name: string, found: string): ExtraHost | Hint => {
  const ip = found.trim().replace(/^\[(.*)\]$/, '$1')
  if (!HOST.test(name)) return new Hint(`"${name}" is not a valid host name`)
  return isIP(ip) > 0 || ip === 'host-gateway'
    ? { name, ip }
    : new Hint(`"${ip}" is not an IP address`)
}

const shortHost = scalar<ExtraHost>({
  expected: EXTRA_HOST,
  parse: (found) => {
    const [, name, ip] = /^([^=:]+)[=:](.+)$/.exec(found) ?? []
    return name === undefined || ip === undefined ? undefined : extraHost(name, ip)
  },
})

const hostList = listOf(shortHost, { orOne: true })

/** A list of `name=address`, or a map; an address may be in brackets. */
export const extraHosts: ValueParser<ExtraHost[]> = {
  expected: EXTRA_HOST,
  schema: { anyOf: [hostList.schema, { type: 'object', additionalProperties: string('').schema }] },
  read: (value) => {
    if (!isMap(value.node)) return hostList.read(value)
    return mapEntries(value)?.flatMap(({ key, value: below }) => {
      const found = scalarText(below)
      if (found === undefined) return reportInvalid(below, 'an address') ?? []
      return readAs(below, key, found)
    })
  },
}

const readAs = (value: YamlValue, name: string, ip: string): ExtraHost[] => {
  const found = extraHost(name, ip)
  if (!(found instanceof Hint)) return [found]
  return reportInvalid(value, 'an address', { advice: found.text }) ?? []
}
