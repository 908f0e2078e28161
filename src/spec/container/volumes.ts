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
/** What may stand after the path in the child besides `ro` and `rw`, and has a meaning on Linux. */
const OPTIONS: readonly string[] = ['z', 'Z', 'nocopy', ...PROPAGATIONS]
/** Of Docker Desktop on macOS. */
const IDLE = ['cached', 'delegated', 'consistent']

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
  propagation: { shape: oneOf(PROPAGATIONS), meaning: 'Whether mounts below it are shared.' },
  selinux: { shape: oneOf(['z', 'Z']), meaning: 'z: shared between containers; Z: for this one.' },
  create_host_path: { shape: boolean, meaning: 'true, as always: the folder is made if missing.' },
}

const volumeFields: FieldSpecs<{ nocopy: boolean }> = {
  nocopy: { shape: boolean, meaning: "true: a new volume does not get the image's files." },
}

const tmpfsFields: FieldSpecs<{ size: number; mode: number }> = {
  size: { shape: byteSize, meaning: 'The most it may hold, such as 64m.' },
  mode: {
    shape: scalar({
      expected: 'a mode such as 01777',
      schema: { type: ['integer', 'string'] },
      parse: (found) =>
        /^0?o?[0-7]{3,4}$/.test(found) ? Number.parseInt(found.replace('o', ''), 8) : undefined,
    }),
    meaning: 'Its rights, such as 01777.',
  },
}

const map = <T extends object>(fields: FieldSpecs<T>, advice = {}): ValueParser<Partial<T>> => ({
  expected: 'a map',
  schema: fieldsSchema(fields),
  read: (value) => readFields<T>(value, fields, { advice }),
})

const longVolume: FieldSpecs<LongVolume> = {
  type: { shape: oneOf(['bind', 'volume', 'tmpfs']), meaning: 'The kind.', required: true },
  source: {
    shape: scalar({ expected: "a volume's name or a path", parse: (found) => found }),
    meaning: "A volume's name, or the host's absolute path; absent: an anonymous volume.",
  },
  target: {
    shape: scalar({ expected: 'a path', parse: (found) => found }),
    meaning: 'The absolute path in the child.',
    required: true,
  },
  read_only: { shape: boolean, meaning: 'true: the child cannot write there.' },
  bind: { shape: map(bindFields), meaning: 'For the type bind.' },
  volume: {
    shape: map(volumeFields, { subpath: 'mount the whole volume' }),
    meaning: 'For the type volume.',
  },
  tmpfs: { shape: map(tmpfsFields), meaning: 'For the type tmpfs, a folder in memory.' },
  consistency: { shape: oneOf(IDLE), meaning: 'Has no effect on Linux.' },
}

/** One entry of `volumes`, short `source:target[:ro,z]` or long. */
export const volume: ValueParser<ChildMount> = shortOrLong(
  scalar({ expected: EXPECTED, parse: parseVolume }),
  {
    expected: EXPECTED,
    schema: fieldsSchema(longVolume),
    read: (value) => {
      const long = readFields<LongVolume>(value, longVolume)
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

/** What the mount hands to the child beyond data: the engine, and with it the host. */
export const exposesDockerSocket = ({ source = '' }: ChildMount): boolean =>
  ['/', '/var', '/run', '/var/run'].includes(source) || /\/docker\.sock$/.test(source)

function parseVolume(found: string): ChildMount | Hint | undefined {
  if (/^\$/.test(found)) return new Hint(NOT_REPLACED)
  const [first, second, third = '', ...more] = found.split(':')
  if (first === undefined || more.length > 0) return undefined
  if (second === undefined) return createMount(undefined, first, { read_only: false, options: [] })
  const all = third.split(',').filter((option) => !IDLE.includes(option) && option !== '')
  const modes = all.filter((option) => option === 'ro' || option === 'rw')
  const options = all.filter((option) => option !== 'ro' && option !== 'rw')
  const odd = options.find((option) => !OPTIONS.includes(option))
  if (odd !== undefined || modes.length > 1) {
    return new Hint(`"${odd ?? third}" is not supported`, 'ro, rw, z or Z at the end')
  }
  return createMount(first, second, { read_only: modes[0] === 'ro', options })
}

const createMount = (
  source: string | undefined,
  to: string,
  how: { read_only: boolean; options: string[] },
): ChildMount | Hint => {
  if (!to.startsWith('/')) return new Hint('the path in the child must be absolute')
  const target = clean(to)
  if (target === '/') return new Hint('the path in the child must not be /')
  if (target === '/serfnode') return new Hint('/serfnode is the folder shared with the node')
  const { read_only } = how
  if (source === undefined) return { type: 'volume', target, read_only }
  const rest = { target, read_only, ...(how.options.length > 0 && { options: how.options }) }
  if (source.startsWith('/')) return { type: 'bind', source: clean(source), ...rest }
  if (/^[.~]/.test(source)) {
    return new Hint(
      'a relative path has no meaning once the image is built; you can COPY the files into an image instead',
      "an absolute path of the host or a volume's name",
    )
  }
  if (VOLUME_NAME.test(source)) return { type: 'volume', source, ...rest }
  return new Hint(`"${source}" is not a valid volume name`, "a volume's name or an absolute path")
}

const clean = (path: string): string => {
  const normal = posix.normalize(path)
  return normal.length > 1 ? normal.replace(/\/$/, '') : normal
}
