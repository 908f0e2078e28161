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
  parse: (text) => {
    if (text === '-1' || text === 'unlimited') return -1
    return /^\d{1,15}$/.test(text) ? Number(text) : undefined
  },
})

const limitFields: FieldSpecs<{ soft: number; hard: number }> = {
  soft: {
    parser: limit,
    description: 'The soft limit, which applies at the start.',
    required: true,
  },
  hard: {
    parser: limit,
    description: 'The hard limit, up to which the child may raise the soft one.',
    required: true,
  },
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
    additionalProperties: { anyOf: [limit.schema, fieldsSchema(limitFields)] },
  },
  read: (value) => {
    const entries = mapEntries(value)
    if (entries === undefined) return reportInvalid(value, 'a map such as nofile: 65535')
    return entries.flatMap(({ key, at, value: entryValue }) => {
      if (!ULIMITS.includes(key)) {
        const hint = suggest(key, ULIMITS).replace(/^; /, '')
        return reportInvalid(at, 'a limit such as nofile or memlock', { hint }) ?? []
      }
      const pair = isMap(entryValue.node)
        ? readFields(entryValue, limitFields)
        : asSoftAndHard(limit.read(entryValue))
      const { soft, hard } = pair ?? {}
      if (soft === undefined || hard === undefined) return []
      const softExceedsHard = hard !== -1 && (soft === -1 || soft > hard)
      if (softExceedsHard)
        return reportInvalid(entryValue, 'a soft limit that is not above the hard one') ?? []
      return [{ name: key, soft, hard }]
    })
  },
}

const asSoftAndHard = (value: number | undefined) =>
  value === undefined ? undefined : { soft: value, hard: value }

/** A map of strings, or a list of `name=value`. A name without a value gets an empty string. */
export const stringMap = (expected: string): ValueParser<Record<string, string>> => {
  const parser = keyValues(expected, checkLabelName)
  return {
    ...parser,
    read: (value) => {
      const entries = parser.read(value)
      return entries && Object.fromEntries(entries.map((entry) => [entry.name, entry.value ?? '']))
    },
  }
}

const CDI = /^[\w.-]+\/[\w.-]+=[\w.:-]+$/
const PERMISSIONS = /^[rwm]{1,3}$/

const permissions = matching('a combination of r, w and m', PERMISSIONS)

const deviceFields: FieldSpecs<Required<Device>> = {
  source: {
    parser: singleLine('a path on the host', 4096),
    description: 'The path of the device on the host.',
    required: true,
  },
  target: {
    parser: singleLine('a path', 4096),
    description: 'The path in the child. Defaults to `source`.',
  },
  permissions: { parser: permissions, description: 'The cgroup permissions. Defaults to `rwm`.' },
}

/** `/dev/ttyUSB0`, `/dev/ttyUSB0:/dev/modem:rw`, or a map. */
export const device: ValueParser<Device> = shortOrLong(
  scalar({
    expected: 'a device such as /dev/ttyUSB0 or /dev/ttyUSB0:/dev/modem:rw',
    parse: (text) => {
      if (CDI.test(text)) return { source: text }
      const [source = '', second, third, ...more] = text.split(':')
      if (!source.startsWith('/') || more.length > 0) return undefined
      if (second === undefined) return { source }
      // In `/dev/fuse:rwm` the second part is the permissions, not the target.
      const hasTarget = second.startsWith('/')
      const access = hasTarget ? third : second
      if (access !== undefined && !PERMISSIONS.test(access)) return new Hint('only r, w and m')
      return {
        source,
        ...(hasTarget && { target: second }),
        ...(access !== undefined && { permissions: access }),
      }
    },
  }),
  {
    expected: 'a device',
    schema: fieldsSchema(deviceFields),
    read: (value) => {
      const { source, ...rest } = readFields<Required<Device>>(value, deviceFields) ?? {}
      return source === undefined ? undefined : { source, ...rest }
    },
  },
)

const gpuCount = scalar<number>({
  expected: 'a number, or all',
  schema: { type: ['integer', 'string'], pattern: '^(all|-1|\\d+)$' },
  parse: (text) => {
    if (text === 'all' || text === '-1') return -1
    return /^\d{1,4}$/.test(text) ? Number(text) : undefined
  },
})

const gpuFields: FieldSpecs<Required<Gpu>> = {
  driver: {
    parser: singleLine('a driver such as nvidia', 64),
    description: 'The GPU driver, such as `nvidia`.',
  },
  count: {
    parser: gpuCount,
    description: 'The number of GPUs. Defaults to all, unless `device_ids` is set.',
  },
  device_ids: {
    parser: listOf(singleLine('the id of a device', 128)),
    description: 'The ids of the GPUs to use.',
  },
  capabilities: {
    parser: listOf(singleLine('a capability', 64)),
    description: 'Driver capabilities, such as `[utility]`.',
  },
  options: {
    parser: stringMap('options of the driver as a map'),
    description: 'Driver-specific options.',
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
    parser: singleLine('a log driver such as json-file', 128),
    description: 'The Docker logging driver.',
  },
  options: {
    parser: stringMap('options of the driver as a map'),
    description: 'Driver-specific options.',
  },
}

export const logging: ValueParser<Logging> = {
  expected: 'a map with driver and options',
  schema: fieldsSchema(loggingFields),
  read: (value) => readFields<Required<Logging>>(value, loggingFields),
}

const HOST = /^(?!\d+$)[a-z0-9_](?:[a-z0-9_.-]{0,251}[a-z0-9_])?$/i
const EXTRA_HOST = 'a name with its address, such as "printer=10.0.0.9"'

const parseExtraHost = (name: string, text: string): ExtraHost | Hint => {
  const ip = text.trim().replace(/^\[(.*)\]$/, '$1')
  if (!HOST.test(name)) return new Hint(`"${name}" is not a valid host name`)
  return isIP(ip) > 0 || ip === 'host-gateway'
    ? { name, ip }
    : new Hint(`"${ip}" is not an IP address`)
}

const shortHost = scalar<ExtraHost>({
  expected: EXTRA_HOST,
  parse: (text) => {
    const [, name, ip] = /^([^=:]+)[=:](.+)$/.exec(text) ?? []
    return name === undefined || ip === undefined ? undefined : parseExtraHost(name, ip)
  },
})

const hostList = listOf(shortHost, { allowSingle: true })

/** A list of `name=address`, or a map; an address may be in brackets. */
export const extraHosts: ValueParser<ExtraHost[]> = {
  expected: EXTRA_HOST,
  schema: { anyOf: [hostList.schema, { type: 'object', additionalProperties: string('').schema }] },
  read: (value) => {
    if (!isMap(value.node)) return hostList.read(value)
    return mapEntries(value)?.flatMap(({ key, value: entryValue }) => {
      const ip = scalarText(entryValue)
      if (ip === undefined) return reportInvalid(entryValue, 'an address') ?? []
      return readExtraHost(entryValue, key, ip)
    })
  },
}

const readExtraHost = (value: YamlValue, name: string, ip: string): ExtraHost[] => {
  const result = parseExtraHost(name, ip)
  if (!(result instanceof Hint)) return [result]
  return reportInvalid(value, 'an address', { hint: result.text }) ?? []
}
