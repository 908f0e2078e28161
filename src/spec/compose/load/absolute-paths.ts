import { resolve } from 'node:path'
import { isHostPath } from '../parse/mounts.ts'
import type { LoadContext } from './load-context.ts'
import {
  childOf,
  isListNode,
  isMapNode,
  mapChildren,
  type SourceNode,
  textOf,
  updateAt,
  withChild,
  withValue,
} from './source-node.ts'

type ResolvePath = (path: string) => string
type Relocate = (node: SourceNode, resolvePath: ResolvePath) => SourceNode

/**
 * Resolves the relative paths of a file against `directory`, so that a file elsewhere can extend or
 * include it. With `isRaw`, a path that starts with a variable is left alone: it may be absolute.
 */
export const makePathsAbsolute = (
  root: SourceNode,
  { directory, isRaw, relativePaths }: Pick<LoadContext, 'directory' | 'isRaw' | 'relativePaths'>,
): SourceNode => {
  const resolvePath: ResolvePath = (path) => {
    if (path === '' || NOT_RELATIVE.test(path) || (isRaw && path.startsWith('$'))) return path
    relativePaths.add(resolve(directory, path))
    return resolve(directory, path)
  }
  return Object.entries(PATHS).reduce(
    (node, [pattern, relocate]) => updateAt(node, pattern, (found) => relocate(found, resolvePath)),
    root,
  )
}

/** Spells out the default build context, which is the directory of the project that has it. */
export const withDefaultBuildContexts = (root: SourceNode): SourceNode =>
  updateAt(root, 'services.*.build', (build) =>
    isMapNode(build) && textOf(childOf(build, 'context')) === ''
      ? withChild(build, 'context', withValue(build, '.'))
      : build,
  )

const NOT_RELATIVE = /^(?:[/~]|[a-z]:[\\/])/i
const NOT_LOCAL = /:\/\/|^(?:git@|github\.com\/|service:)/

/** Resolves a local build context. URLs, Git references and other services are left unchanged. */
const resolveBuildContext = (context: string, resolvePath: ResolvePath): string =>
  NOT_LOCAL.test(context) ? context : resolvePath(context)

const path: Relocate = (node, resolvePath) =>
  typeof node.value === 'string' ? withValue(node, resolvePath(node.value)) : node

/** A path, or a map that has it under `key`. */
const pathOrMap =
  (key: string): Relocate =>
  (node, resolvePath) =>
    updateAt(node, isMapNode(node) ? key : '', (found) => path(found, resolvePath))

const oneOrMany =
  (relocate: Relocate): Relocate =>
  (node, resolvePath) =>
    updateAt(node, isListNode(node) ? '*' : '', (item) => relocate(item, resolvePath))

/** A map of paths, or a list of `name=path`. */
const namedPaths: Relocate = (node, resolvePath) => {
  const resolveValue: ResolvePath = (text) => text.replace(/(?<==).*/s, resolvePath)
  return mapChildren(node, (child) => path(child, isMapNode(node) ? resolvePath : resolveValue))
}

const asBuildContext =
  (relocate: Relocate): Relocate =>
  (node, resolvePath) =>
    relocate(node, (context) => resolveBuildContext(context, resolvePath))

const mount: Relocate = (node, resolvePath) => {
  if (textOf(childOf(node, 'type')) === 'bind') return pathOrMap('source')(node, resolvePath)
  return path(node, (text) =>
    isHostPath(text) ? text.replace(/^[^:]{2,}(?=:)|^\.(?=:)/, resolvePath) : text,
  )
}

/** The local driver can make a volume out of a directory of the host. */
const volume: Relocate = (node, resolvePath) =>
  textOf(childOf(node, 'driver')) === 'local' &&
  textOf(childOf(childOf(node, 'driver_opts'), 'o')) === 'bind'
    ? updateAt(node, 'driver_opts.device', (device) => path(device, resolvePath))
    : node

const PATHS: Record<string, Relocate> = {
  'configs.*.file': path,
  'secrets.*.file': path,
  'services.*.build': asBuildContext(pathOrMap('context')),
  'services.*.build.additional_contexts': asBuildContext(namedPaths),
  'services.*.build.ssh': namedPaths,
  'services.*.develop.watch.*.path': path,
  'services.*.env_file': oneOrMany(pathOrMap('path')),
  'services.*.label_file': oneOrMany(path),
  'services.*.volumes.*': mount,
  'services.*.x-serfnode.templates.*.source': path,
  'volumes.*': volume,
  'x-serfnode.handlers.*': pathOrMap('file'),
}
