import { posix } from 'node:path'
import type { ChildMount } from '../types.ts'
import { boolean, byteSize, oneOf } from '../yaml/scalars.ts'
import { NOT_REPLACED } from '../yaml/typos.ts'
import {
  type FieldSpecs,
  fieldsSchema,
  Hint,
  readFields,
  scalar,
  shortOrLong,
  type ValueParser,
} from '../yaml/value-parser.ts'
import { report } from '../yaml/yaml-value.ts'

const EXPECTED = 'a volume such as "data:/var/lib/data", "/host/path:/path:ro" or "/path"'
const VOLUME_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}$/

const PROPAGATIONS = ['rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave'] as const
/** Mount options, other than `ro` and `rw`, that have an effect on Linux. */
const OPTIONS: readonly string[] = ['z', 'Z', 'nocopy', ...PROPAGATIONS]
/** Options of Docker Desktop for macOS, which are accepted and ignored. */
const CONSISTENCY_OPTIONS = ['cached', 'delegated', 'consistent']

type BindOptions = {
  propagation: (typeof PROPAGATIONS)[number]
  selinux: 'z' | 'Z'
  create_host_path: boolean
}
type LongVolume = {
  type: ChildMount['type']
  source: string
  target: string
  read_only: boolean
  bind: Partial<BindOptions>
  volume: { nocopy?: boolean }
  tmpfs: { size?: number; mode?: number }
  consistency: string
}

const bindFields: FieldSpecs<BindOptions> = {
  propagation: {
    parser: oneOf(PROPAGATIONS),
    description: 'How submounts propagate between the host and the child.',
  },
  selinux: {
    parser: oneOf(['z', 'Z']),
    description: 'The SELinux label: `z` is shared between containers, `Z` is private.',
  },
  create_host_path: {
    parser: boolean,
    description: 'Must be true: a missing host directory is always created.',
  },
}

const volumeFields: FieldSpecs<{ nocopy: boolean }> = {
  nocopy: {
    parser: boolean,
    description: "If true, the image's files are not copied into a new volume.",
  },
}

const tmpfsFields: FieldSpecs<{ size: number; mode: number }> = {
  size: { parser: byteSize, description: 'The size limit, such as 64m.' },
  mode: {
    parser: scalar({
      expected: 'a mode such as 01777',
      schema: { type: ['integer', 'string'] },
      parse: (text) =>
        /^0?o?[0-7]{3,4}$/.test(text) ? Number.parseInt(text.replace('o', ''), 8) : undefined,
    }),
    description: 'The permissions, such as 01777.',
  },
}

const nestedFields = <T extends object>(
  fields: FieldSpecs<T>,
  hints = {},
): ValueParser<Partial<T>> => ({
  expected: 'a map',
  schema: fieldsSchema(fields),
  read: (value) => readFields<T>(value, fields, { hints }),
})

const mountFields: FieldSpecs<LongVolume> = {
  type: {
    parser: oneOf(['bind', 'volume', 'tmpfs']),
    description: 'The mount type.',
    required: true,
  },
  source: {
    parser: scalar({ expected: 'a volume name or a path', parse: (text) => text }),
    description: 'A volume name or an absolute path on the host. Omit it for an anonymous volume.',
  },
  target: {
    parser: scalar({ expected: 'a path', parse: (text) => text }),
    description: 'The absolute path in the child.',
    required: true,
  },
  read_only: { parser: boolean, description: 'Mounts it read-only.' },
  bind: { parser: nestedFields(bindFields), description: 'Options for the type `bind`.' },
  volume: {
    parser: nestedFields(volumeFields, { subpath: 'mount the whole volume' }),
    description: 'Options for the type `volume`.',
  },
  tmpfs: {
    parser: nestedFields(tmpfsFields),
    description: 'Options for the type `tmpfs`, an in-memory file system.',
  },
  consistency: { parser: oneOf(CONSISTENCY_OPTIONS), description: 'Has no effect on Linux.' },
}

/** An entry of `volumes`, in short (`source:target[:ro,z]`) or long syntax. */
export const volume: ValueParser<ChildMount> = shortOrLong(
  scalar({ expected: EXPECTED, parse: parseVolume }),
  {
    expected: EXPECTED,
    schema: fieldsSchema(mountFields),
    read: (value) => {
      const long = readFields<LongVolume>(value, mountFields)
      if (long?.target === undefined || long.type === undefined) return undefined
      const { type, source, target, read_only = false, bind = {} } = long
      if (type === 'tmpfs' && source !== undefined) return report(value, 'tmpfs has no source')
      if (bind.create_host_path === false) {
        return report(value, 'create_host_path: false is not supported; leave it out')
      }
      const options = [bind.selinux, bind.propagation, long.volume?.nocopy ? 'nocopy' : undefined]
      const mount = createMount(source, target, {
        read_only,
        options: options.filter((option) => option !== undefined),
      })
      if (mount instanceof Hint) return report(value, mount.text)
      if (type === 'tmpfs') return { type, target: mount.target, read_only, ...long.tmpfs }
      if (mount.type === type) return mount
      return report(value, `found type ${type}, but the source is that of a ${mount.type}`)
    },
  },
)

/** Whether the mount gives the child the Docker socket, and with it control of the host. */
export const exposesDockerSocket = ({ source = '' }: ChildMount): boolean =>
  ['/', '/var', '/run', '/var/run'].includes(source) || /\/docker\.sock$/.test(source)

function parseVolume(text: string): ChildMount | Hint | undefined {
  if (/^\$/.test(text)) return new Hint(NOT_REPLACED)
  const [first, second, third = '', ...more] = text.split(':')
  if (first === undefined || more.length > 0) return undefined
  if (second === undefined) return createMount(undefined, first, { read_only: false, options: [] })
  const flags = third
    .split(',')
    .filter((option) => !CONSISTENCY_OPTIONS.includes(option) && option !== '')
  const modes = flags.filter((option) => option === 'ro' || option === 'rw')
  const options = flags.filter((option) => option !== 'ro' && option !== 'rw')
  const unsupported = options.find((option) => !OPTIONS.includes(option))
  if (unsupported !== undefined || modes.length > 1) {
    return new Hint(`"${unsupported ?? third}" is not supported`, 'ro, rw, z or Z at the end')
  }
  return createMount(first, second, { read_only: modes[0] === 'ro', options })
}

const createMount = (
  source: string | undefined,
  rawTarget: string,
  mountOptions: { read_only: boolean; options: string[] },
): ChildMount | Hint => {
  if (!rawTarget.startsWith('/')) return new Hint('the path in the child must be absolute')
  const target = normalizePath(rawTarget)
  if (target === '/') return new Hint('the path in the child must not be /')
  if (target === '/serfnode') return new Hint('/serfnode is the folder shared with the node')
  const { read_only } = mountOptions
  if (source === undefined) return { type: 'volume', target, read_only }
  const rest = {
    target,
    read_only,
    ...(mountOptions.options.length > 0 && { options: mountOptions.options }),
  }
  if (source.startsWith('/')) return { type: 'bind', source: normalizePath(source), ...rest }
  if (/^[.~]/.test(source)) {
    return new Hint(
      'a relative path has no meaning once the image is built; you can COPY the files into an image instead',
      'an absolute path on the host or a volume name',
    )
  }
  if (VOLUME_NAME.test(source)) return { type: 'volume', source, ...rest }
  return new Hint(`"${source}" is not a valid volume name`, 'a volume name or an absolute path')
}

const normalizePath = (path: string): string => {
  const normal = posix.normalize(path)
  return normal.length > 1 ? normal.replace(/\/$/, '') : normal
}
