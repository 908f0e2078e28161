import {
  asEntries,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isMapping,
} from './compose-value.ts'
import { parseBytes } from './units.ts'

const PROPAGATION = /^r?(?:private|shared|slave)$/
const CONSISTENCY = new Set(['consistent', 'cached', 'delegated'])

/** Whether the source of a short mount is a host path rather than a volume name. */
export const isHostPath = (source: string): boolean => /^(?:[./~]|[a-z]:[\\/])/i.test(source)

/**
 * Converts a mount such as `./html:/html:ro` to the long syntax. `resolve` makes a host path
 * absolute.
 */
export const normalizeMount = (
  mount: ComposeValue,
  resolve: (path: string) => string,
): ComposeMapping => {
  if (isMapping(mount)) return normalizeLongMount(mount, resolve)
  const parts = splitMount(asString(mount))
  if (parts.length === 1)
    return { type: 'volume', target: trimTrailingSlash(parts[0] ?? ''), volume: {} }
  const [source = '', target = '', options = ''] = parts
  const isBind = isHostPath(source)
  const flags = options.split(',').filter(Boolean)
  const propagation = flags.find((flag) => PROPAGATION.test(flag))
  const selinux = flags.find((flag) => /^z$/i.test(flag))
  const consistency = flags.find((flag) => CONSISTENCY.has(flag))
  return {
    type: isBind ? 'bind' : 'volume',
    source: isBind ? resolve(source) : source,
    target: trimTrailingSlash(target),
    ...(flags.includes('ro') && { read_only: true }),
    ...(consistency && { consistency }),
    ...(isBind
      ? {
          bind: {
            ...(selinux && { selinux }),
            ...(propagation && { propagation }),
            create_host_path: true,
          },
        }
      : { volume: flags.includes('nocopy') ? { nocopy: true } : {} }),
  }
}

/**
 * Splits at colons, except after a Windows drive letter as in `c:/data`, which Compose keeps too.
 */
const splitMount = (text: string): string[] => {
  const [drive = ''] = /^[a-z]:(?=[\\/])/i.exec(text) ?? []
  const [first = '', ...rest] = text.slice(drive.length).split(':')
  return [drive + first, ...rest]
}

const trimTrailingSlash = (path: string): string =>
  path.length > 1 ? path.replace(/\/+$/, '') : path

const normalizeLongMount = (
  mount: ComposeMapping,
  resolve: (path: string) => string,
): ComposeMapping => {
  const { type, source, tmpfs, target, bind, ...rest } = mount
  const size = isMapping(tmpfs) ? tmpfs['size'] : undefined
  return {
    type: type ?? null,
    ...(source !== undefined && {
      source: type === 'bind' ? resolve(asString(source)) : source,
    }),
    target: trimTrailingSlash(asString(target)),
    ...withoutFalse(rest),
    ...(bind !== undefined && { bind: withoutFalse(bind) }),
    ...(isMapping(tmpfs) && {
      tmpfs: { ...tmpfs, ...(size !== undefined && { size: `${parseBytes(asString(size))}` }) },
    }),
  }
}

const withoutFalse = (mount: ComposeValue): ComposeMapping =>
  Object.fromEntries(asEntries(mount).filter(([, value]) => value !== false))
