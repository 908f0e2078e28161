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

/** Whether what stands before the colon is a place on the host, and no volume. */
export const isHostPath = (source: string): boolean => /^(?:[./~]|[a-z]:[\\/])/i.test(source)

/** `./html:/html:ro` as a map. `resolve` makes a path of the host absolute. */
export const normalizeMount = (
  tree: ComposeValue,
  resolve: (path: string) => string,
): ComposeMapping => {
  if (isMapping(tree)) return longMount(tree, resolve)
  const parts = partsOf(asString(tree))
  if (parts.length === 1) return { type: 'volume', target: clean(parts[0] ?? ''), volume: {} }
  const [source = '', target = '', options = ''] = parts
  const isBind = isHostPath(source)
  const all = options.split(',').filter(Boolean)
  const propagation = all.find((one) => PROPAGATION.test(one))
  const selinux = all.find((one) => /^z$/i.test(one))
  const consistency = all.find((one) => CONSISTENCY.has(one))
  return {
    type: isBind ? 'bind' : 'volume',
    source: isBind ? resolve(source) : source,
    target: clean(target),
    ...(all.includes('ro') && { read_only: true }),
    ...(consistency && { consistency }),
    ...(isBind
      ? {
          bind: {
            ...(selinux && { selinux }),
            ...(propagation && { propagation }),
            create_host_path: true,
          },
        }
      : { volume: all.includes('nocopy') ? { nocopy: true } : {} }),
  }
}

/** `c:/data` begins with a drive of Windows, as Compose sees it. */
const partsOf = (text: string): string[] => {
  const [drive = ''] = /^[a-z]:(?=[\\/])/i.exec(text) ?? []
  const [first = '', ...rest] = text.slice(drive.length).split(':')
  return [drive + first, ...rest]
}

const clean = (path: string): string => (path.length > 1 ? path.replace(/\/+$/, '') : path)

const longMount = (tree: ComposeMapping, resolve: (path: string) => string): ComposeMapping => {
  const { type, source, tmpfs, target, bind, ...rest } = tree
  const size = isMapping(tmpfs) ? tmpfs['size'] : undefined
  return {
    type: type ?? null,
    ...(source !== undefined && {
      source: type === 'bind' ? resolve(asString(source)) : source,
    }),
    target: clean(asString(target)),
    ...withoutFalse(rest),
    ...(bind !== undefined && { bind: withoutFalse(bind) }),
    ...(isMapping(tmpfs) && {
      tmpfs: { ...tmpfs, ...(size !== undefined && { size: `${parseBytes(asString(size))}` }) },
    }),
  }
}

const withoutFalse = (tree: ComposeValue): ComposeMapping =>
  Object.fromEntries(asEntries(tree).filter(([, value]) => value !== false))
