import { posix } from 'node:path'
import { isScalar } from 'yaml'
import { bytes, setOf, text } from '../../keys/value-parsers.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import { quoteValue } from '../../yaml/sanitize.ts'
import { boolean, matching, oneOf } from '../../yaml/scalars.ts'
import { listOf, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report, reportInvalid, scalarText, warn, type YamlValue } from '../../yaml/yaml-value.ts'
import type { ComposeFileReference, ComposeMount } from '../model.ts'
import { labels, struct, uniqueBy, unlessBlank } from './values.ts'

const PROPAGATIONS = ['private', 'rprivate', 'shared', 'rshared', 'slave', 'rslave']
/** The last three are options of Docker Desktop, which have no effect on Linux. */
const FLAGS = ['ro', 'rw', 'z', 'Z', 'nocopy', ...PROPAGATIONS, 'cached', 'consistent', 'delegated']

/** Whether the source of a short mount is a host path rather than a volume name. */
export const isHostPath = (source: string): boolean => /^(?:[./~]|[a-z]:[\\/])/i.test(source)

/** A service's `volumes`. `resolve` makes a host path absolute. */
export const mounts = (resolve: (path: string) => string): ValueParser<ComposeMount[]> => {
  const mount = transform(shortOrLong(shortMount, longMount), (parsed, at) => {
    const { type, source, target } = parsed
    if (!target.startsWith('/') && type !== 'npipe')
      return report(at, `the target ${quoteValue(target)} is not an absolute path`)
    if (source === undefined && (type === 'bind' || type === 'image'))
      return report(at, `a mount of type ${type} needs a source`)
    return {
      ...parsed,
      ...(type === 'bind' && { source: resolve(source ?? '') }),
      target: posix.normalize(target).replace(/(?<=.)\/$/, ''),
    }
  })
  return uniqueBy(listOf(mount, { allowSingle: true }), ({ target }) => target)
}

const shortMount = transform(text, (mount, at): ComposeMount | undefined => {
  const parts = splitMount(mount)
  if (parts.length > 3 || parts.includes(''))
    return reportInvalid(at, 'a mount such as data:/data, ./html:/html:ro or /cache')
  const [source = '', target, options] = parts
  if (target === undefined) return { type: 'volume', target: source, volume: {} }
  const flags = options?.split(',') ?? []
  warnAboutUnknownFlags(flags, at)
  const selinux = flags.findLast((flag) => flag === 'z' || flag === 'Z')
  const propagation = flags.findLast((flag) => PROPAGATIONS.includes(flag))
  const isBind = isHostPath(source)
  return {
    type: isBind ? 'bind' : 'volume',
    source,
    target,
    ...(flags.lastIndexOf('ro') > flags.lastIndexOf('rw') && { read_only: true }),
    ...((isBind || selinux || propagation) && {
      bind: { ...(selinux && { selinux }), ...(propagation && { propagation }) },
    }),
    ...(!isBind && { volume: flags.includes('nocopy') ? { nocopy: true } : {} }),
  }
})

/** Splits at colons. `c:/data:/data` starts with a Windows drive, but `c:/data` with a volume. */
export const splitMount = (mount: string): string[] => {
  const [drive = ''] = /^[a-z]:(?=[\\/][^:]*:\/)/i.exec(mount) ?? []
  const [first = '', ...rest] = mount.slice(drive.length).split(':')
  return [drive + first, ...rest]
}

const warnAboutUnknownFlags = (flags: readonly string[], at: YamlValue): void => {
  for (const flag of flags.filter((flag) => !FLAGS.includes(flag)))
    warn(
      at,
      `the option ${quoteValue(flag)} is ignored; the options are ro, rw, z, Z, nocopy and a propagation`,
    )
}

const OCTAL_MODE = /^(?:0o?)?([0-7]{1,4})$/

/** YAML has already read an unquoted `0440` as a number; a string is octal. */
export const fileMode: ValueParser<number> = {
  ...integer(0, 0o7777),
  // An editor reads 04755 as a decimal number.
  schema: { type: ['integer', 'string'], minimum: 0, maximum: 7777, pattern: OCTAL_MODE.source },
  read: (value) => {
    const isNumber = isScalar(value.node) && typeof value.node.value === 'number'
    if (isNumber) return integer(0, 0o7777).read(value)
    const [, octal] = OCTAL_MODE.exec(scalarText(value) ?? '') ?? []
    return octal ? Number.parseInt(octal, 8) : reportInvalid(value, 'a mode such as 0440')
  },
}

type Options<K extends keyof ComposeMount> = NonNullable<ComposeMount[K]>

const bindOptions = transform(
  struct<Options<'bind'>>(
    {
      selinux: oneOf(['z', 'Z']),
      propagation: unlessBlank(oneOf(PROPAGATIONS)),
      create_host_path: transform(boolean, (creates) => (creates ? undefined : false)),
      recursive: oneOf(['enabled', 'disabled', 'writable', 'readonly']),
    },
    { keepsEmpty: ['create_host_path'] },
  ),
  (bind, at) => {
    if (bind.selinux && (bind.create_host_path === false || bind.recursive))
      warn(
        at,
        'selinux is ignored: Docker cannot combine it with recursive or create_host_path: false',
      )
    return bind
  },
)

const OPTION_KEYS = ['bind', 'volume', 'tmpfs', 'image'] as const

const longMount = transform(
  struct<ComposeMount>(
    {
      type: oneOf(['bind', 'volume', 'tmpfs', 'image', 'npipe', 'cluster']),
      source: text,
      target: text,
      read_only: boolean,
      consistency: text,
      bind: bindOptions,
      volume: struct<Options<'volume'>>({ labels, nocopy: boolean, subpath: text }),
      tmpfs: struct<Options<'tmpfs'>>({ size: bytes, mode: fileMode }),
      image: struct<Options<'image'>>({ subpath: text }),
    },
    { required: ['type', 'target'], keepsEmpty: OPTION_KEYS },
  ),
  (mount, at) => {
    if (mount.bind?.selinux && mount.volume?.subpath)
      warn(at, 'selinux is ignored: Docker cannot combine it with subpath')
    // A volume takes its SELinux label from `bind`.
    const used = [mount.type, ...(mount.type === 'volume' ? ['bind'] : [])]
    for (const key of OPTION_KEYS.filter((key) => mount[key] && !used.includes(key)))
      warn(at, `"${key}" is ignored in a mount of type ${mount.type}`)
    return mount
  },
)

export const tmpfs = setOf(
  unlessBlank(matching('an absolute path such as /run or /run:size=64m', /^\//)),
)

export const volumeSources = setOf(
  matching(
    'a service or container:NAME, with :ro or :rw if needed',
    /^(container:)?[\w.-]+(:r[ow])?$/,
  ),
)

const ownerId = unlessBlank(matching('a numeric user or group id', /^\d{1,10}$/))

const fileReference = shortOrLong<ComposeFileReference>(
  transform(text, (source) => ({ source })),
  struct<ComposeFileReference>(
    {
      source: text,
      target: text,
      uid: ownerId,
      gid: ownerId,
      mode: transform(fileMode, (mode) => `0${mode.toString(8)}`),
    },
    { required: ['source'] },
  ),
)

/** `configs` or `secrets`. With `folder`, a missing target is filled in. */
export const fileReferences = (folder?: string): ValueParser<ComposeFileReference[]> => {
  const withTarget = transform(fileReference, (file) =>
    folder === undefined || file.target ? file : { ...file, target: `${folder}/${file.source}` },
  )
  return uniqueBy(listOf(withTarget, { allowSingle: true }), ({ source, target = source }) =>
    target.startsWith('/') ? target : `${folder ?? ''}/${target}`,
  )
}
