// Parsers of the values that have the same syntax and meaning in a Compose file and in
// serfnode.yml. They return the canonical form of the Compose model.

import type {
  ComposeBlkioConfig,
  ComposeBytes,
  ComposeDevice,
  ComposeDeviceRequest,
  ComposeThrottle,
  ComposeUlimits,
  StringMap,
} from '../compose/model.ts'
import { parseBytes } from '../compose/units.ts'
import { checkLabelName, keyValues } from '../container/key-values.ts'
import { fieldsOf, integer, recordOf, transform } from '../yaml/combinators.ts'
import { absolutePath, matching, oneOf, singleLine, string } from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  Hint,
  listOf,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { report, reportInvalid, scalarText } from '../yaml/yaml-value.ts'

export const text: ValueParser<string> = string('a string', Number.POSITIVE_INFINITY)

export const bytes: ValueParser<ComposeBytes> = scalar({
  expected: 'a size such as 64m',
  schema: { type: ['string', 'integer'] },
  parse: (size) => parseBytes(size)?.toString(),
})

/** A map of strings, or a list of `name=value`. A name without a value gets an empty string. */
export const stringMap: ValueParser<StringMap> = transform(
  keyValues('a map, or a list of name=value', checkLabelName),
  (entries) => Object.fromEntries(entries.map(({ name, value }) => [name, value ?? ''])),
)

/** A list without duplicates. A single item may be written without the list. */
export const setOf = (item: ValueParser<string>): ValueParser<string[]> =>
  transform(listOf(item, { allowSingle: true }), (items) => [...new Set(items)])

const limit = scalar<number>({
  expected: 'a number, or -1 for no limit',
  schema: { type: ['integer', 'string'], pattern: '^(-1|\\d+|unlimited)$' },
  parse: (number) => {
    if (number === '-1' || number === 'unlimited') return -1
    return /^\d{1,15}$/.test(number) ? Number(number) : undefined
  },
})

type LimitPair = { soft: number; hard: number }

const limitPair = transform(
  fieldsOf<LimitPair>({
    soft: { parser: limit, description: 'The limit at the start.', required: true },
    hard: { parser: limit, description: 'How far the soft limit may be raised.', required: true },
  }),
  (pair, at) =>
    pair.hard !== -1 && (pair.soft === -1 || pair.soft > pair.hard)
      ? reportInvalid(at, 'a soft limit that is not above the hard one')
      : pair,
)

const ULIMITS =
  'as core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack'

/** `nofile: 65535`, or `nofile: {soft: 1024, hard: 65535}`. */
export const ulimits: ValueParser<ComposeUlimits> = recordOf(
  'a map such as nofile: 65535',
  shortOrLong<number | LimitPair>(limit, limitPair),
  oneOf(ULIMITS.split(' '), 'a limit such as nofile or memlock'),
)

const CDI_NAME = /^[\w.-]+\/[\w.-]+=[\w.:-]+$/
const PERMISSIONS = /^[rwm]{1,3}$/

const parseDevice = (mapping: string): ComposeDevice | Hint | undefined => {
  if (CDI_NAME.test(mapping)) return { source: mapping, target: mapping, permissions: 'rwm' }
  const [source = '', second = '', third, ...more] = mapping.split(':')
  if (!source.startsWith('/') || more.length > 0) return undefined
  // In `/dev/fuse:rwm` the second part is the permissions, not the target.
  const hasTarget = second === '' || second.startsWith('/')
  const permissions = (hasTarget ? third : second) ?? 'rwm'
  if (!PERMISSIONS.test(permissions)) return new Hint('only r, w and m')
  return { source, target: (hasTarget && second) || source, permissions }
}

/** `/dev/ttyUSB0`, `/dev/ttyUSB0:/dev/modem:rw`, a CDI name, or a map. */
export const device: ValueParser<ComposeDevice> = shortOrLong(
  scalar({
    expected: 'a device such as /dev/ttyUSB0 or /dev/ttyUSB0:/dev/modem:rw',
    parse: parseDevice,
  }),
  fieldsOf<ComposeDevice>({
    source: {
      parser: singleLine('a path on the host', 4096),
      description: 'The path of the device on the host.',
      required: true,
    },
    target: {
      parser: singleLine('a path', 4096),
      description: 'The path in the container. Defaults to `source`.',
    },
    permissions: {
      parser: matching('a combination of r, w and m', PERMISSIONS),
      description: 'The cgroup permissions. Defaults to `rwm`.',
    },
  }),
)

const deviceCount = scalar<number>({
  expected: 'a number, or all',
  schema: { type: ['integer', 'string'], pattern: '^(all|-1|\\d+)$' },
  parse: (count) => {
    if (count.toLowerCase() === 'all' || count === '-1') return -1
    return /^\d{1,4}$/.test(count) ? Number(count) : undefined
  },
})

export const deviceRequestFields: FieldSpecs<ComposeDeviceRequest> = {
  capabilities: {
    parser: listOf(singleLine('a capability', 64)),
    description: 'Driver capabilities, such as `[utility]`.',
  },
  driver: { parser: text, description: 'The GPU driver, such as `nvidia`.' },
  count: {
    parser: deviceCount,
    description: 'The number of GPUs. Defaults to all, unless `device_ids` is set.',
  },
  device_ids: {
    parser: listOf(singleLine('the id of a device', 128)),
    description: 'The ids of the GPUs to use.',
  },
  options: { parser: stringMap, description: 'Driver-specific options.' },
}

/** A request with neither `count` nor `device_ids` is for all devices. */
export const deviceRequests = (fields = deviceRequestFields): ValueParser<ComposeDeviceRequest[]> =>
  listOf(
    transform(fieldsOf<ComposeDeviceRequest>(fields), (request) =>
      request.device_ids?.length ? request : { count: -1, ...request },
    ),
  )

const gpuList = deviceRequests()
const GPUS = 'all, or a list of maps with count or device_ids'

export const gpus: ValueParser<ComposeDeviceRequest[]> = {
  expected: GPUS,
  schema: { anyOf: [{ enum: ['all'] }, gpuList.schema] },
  read: (value) => {
    const word = scalarText(value)
    if (word === undefined) return gpuList.read(value)
    return word === 'all' ? [{ count: -1 }] : reportInvalid(value, GPUS)
  },
}

export const logging = fieldsOf<{ driver?: string; options?: StringMap }>({
  driver: { parser: transform(text, (name) => name.trim()), description: 'The logging driver.' },
  options: { parser: stringMap, description: 'Driver-specific options.' },
})

const blkioWeight = transform(integer(0, 1000), (weight, at) =>
  weight > 0 && weight < 10 ? report(at, 'expected a weight from 10 to 1000, or 0') : weight,
)

const blockDevice = { parser: absolutePath, description: 'The block device.', required: true }

const throttles = listOf(
  fieldsOf<ComposeThrottle>({
    path: blockDevice,
    rate: { parser: bytes, description: 'The limit per second.', required: true },
  }),
)

export const blkioConfig = fieldsOf<ComposeBlkioConfig>({
  weight: { parser: blkioWeight, description: 'The share of disk I/O, from 10 to 1000.' },
  weight_device: {
    parser: listOf(
      fieldsOf<{ path: string; weight: number }>({
        path: blockDevice,
        weight: { parser: blkioWeight, description: 'The share.', required: true },
      }),
    ),
    description: 'Overrides `weight` for single devices.',
  },
  device_read_bps: { parser: throttles, description: 'Limits the bytes read.' },
  device_read_iops: { parser: throttles, description: 'Limits the read operations.' },
  device_write_bps: { parser: throttles, description: 'Limits the bytes written.' },
  device_write_iops: { parser: throttles, description: 'Limits the write operations.' },
})
