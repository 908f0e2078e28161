import { dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { suggest } from '../../yaml/suggest.ts'
import { asStringMap } from '../compose-value.ts'
import { makePathsAbsolute, withDefaultBuildContexts } from './absolute-paths.ts'
import { findReferencedFile, type LoadContext, recipeOf, resolveFile } from './load-context.ts'
import { mergeNodes } from './merge.ts'
import { lookUpIn, type Variables, withDotEnv, withEnvFiles } from './project-variables.ts'
import {
  childOf,
  entriesOf,
  isListNode,
  isMapNode,
  itemsOf,
  mapChildren,
  type SourceNode,
  textOf,
  toComposeValue,
  updateAt,
  withChild,
  withEntries,
  withValue,
} from './source-node.ts'

type IncludedProject = { files: string[]; context: LoadContext }

const KEYS = ['path', 'env_file', 'project_directory']

/** The projects that a file includes, each with its own directory and variables. */
export const findIncludes = async (
  root: SourceNode,
  context: LoadContext,
  including: readonly string[],
): Promise<IncludedProject[]> => {
  const list = childOf(root, 'include')
  if (list && list.value !== null && !isListNode(list)) {
    context.diagnostics.problem({ ...list.at, message: 'include: expected a list' })
    return []
  }
  const projects: IncludedProject[] = []
  for (const entry of itemsOf(list)) {
    const project = await findInclude(entry, context, including)
    if (project) projects.push(project)
  }
  return projects
}

const findInclude = async (
  entry: SourceNode,
  context: LoadContext,
  including: readonly string[],
): Promise<IncludedProject | undefined> => {
  const report = ({ at }: SourceNode, message: string): undefined =>
    void context.diagnostics.problem({ ...at, message })
  for (const [key, node] of entriesOf(entry)) {
    if (!KEYS.includes(key) && !key.startsWith('x-'))
      report(node, `include.${key}: Compose has no such key${suggest(key, KEYS)}`)
  }
  const paths = isMapNode(entry) ? itemsOf(childOf(entry, 'path')) : [entry]
  if (paths.length === 0) return report(entry, 'include: expected a path')
  const files = await findFiles(paths, 'include', context)
  const envFiles = await findFiles(itemsOf(childOf(entry, 'env_file')), 'include.env_file', context)
  if (!files || !envFiles) return undefined
  const cycle = files.find((file) => including.includes(file))
  if (cycle !== undefined) return report(entry, `include: ${cycle} includes itself`)
  if (recipeOf(files[0])) return { files, context }
  const requested = textOf(childOf(entry, 'project_directory')) || dirname(files[0] ?? '')
  const directory = resolveFile(requested, context.directory, context.home)
  const variables =
    envFiles.length > 0
      ? await withEnvFiles(context.variables, envFiles, context)
      : await withDotEnv(context.variables, directory, context)
  return { files, context: { ...context, directory, variables } }
}

/** Undefined if one of the files cannot be read. */
const findFiles = async (
  references: readonly SourceNode[],
  label: string,
  context: LoadContext,
): Promise<string[] | undefined> => {
  const files = await Promise.all(
    references.map((reference) => findReferencedFile(reference, label, context)),
  )
  return files.every((file) => file !== undefined) ? files : undefined
}

/** The key under which a secret or config of an included project carries its variable. */
const VARIABLES_KEY = 'x-serfnode-variables'

/** The variables that included projects supply, by the label of their user, as in `secrets.db`. */
export const collectIncludedVariables = (root: SourceNode): Record<string, Variables> =>
  Object.fromEntries(
    ['configs', 'secrets'].flatMap((kind) =>
      entriesOf(childOf(root, kind)).flatMap(([name, resource]) => {
        const variables = childOf(resource, VARIABLES_KEY)
        return variables ? [[`${kind}.${name}`, asStringMap(toComposeValue(variables))]] : []
      }),
    ),
  )

/** Resolves what an included project takes from its own directory and variables. */
export const adoptIncluded = (root: SourceNode, context: LoadContext): SourceNode => {
  const absolute = makePathsAbsolute(withDefaultBuildContexts(root), context)
  return context.isRaw ? absolute : withOwnVariables(absolute, context.variables)
}

const withOwnVariables = (root: SourceNode, variables: Variables): SourceNode => {
  const lookup = lookUpIn(variables)
  const assignVariable = (item: SourceNode): SourceNode => {
    const value = lookup(textOf(item))
    if (value === undefined) return item
    const seen = new Map(item.variables).set(textOf(item), value ? 'filled' : 'empty')
    return withValue({ ...item, variables: seen }, `${textOf(item)}=${value}`)
  }
  const attachVariable = (resource: SourceNode): SourceNode => {
    const variable = textOf(childOf(resource, 'environment'))
    const value = lookup(variable)
    if (value === undefined) return resource
    const carried = withEntries(resource, [[variable, withValue(resource, value)]])
    return withChild(resource, VARIABLES_KEY, carried)
  }
  const assigned = updateAt(root, 'services.*.environment', (environment) =>
    isListNode(environment) ? mapChildren(environment, assignVariable) : environment,
  )
  return updateAt(updateAt(assigned, 'secrets.*', attachVariable), 'configs.*', attachVariable)
}

/** An unknown key is imported too, so that validation reports it. */
const isImported = (key: string): boolean =>
  key === 'x-serfnode' || !(key === 'name' || key === 'version' || key.startsWith('x-'))

/** Adds the services, volumes and so on of `included`. What `root` has already overrides them. */
export const importResources = (included: SourceNode, root: SourceNode): SourceNode =>
  entriesOf(included).reduce((target, [kind, imported]) => {
    if (!isImported(kind)) return target
    const own = childOf(target, kind)
    if (own === undefined) return withChild(target, kind, imported)
    // Two includes may both include a third file, whose lists must not be doubled.
    const distinct = mapChildren(own, (resource, name) =>
      isSame(resource, childOf(imported, name)) ? withValue(resource, null) : resource,
    )
    return withChild(target, kind, mergeNodes(imported, distinct, [kind]))
  }, root)

const isSame = (node: SourceNode, other: SourceNode | undefined): boolean =>
  other !== undefined && isDeepStrictEqual(toComposeValue(node), toComposeValue(other))
