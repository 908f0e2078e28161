import { dirname } from 'node:path'
import { suggest } from '../../yaml/suggest.ts'
import { makePathsAbsolute } from './absolute-paths.ts'
import { findReferencedFile, type LoadContext } from './load-context.ts'
import { loadFile } from './load-file.ts'
import { applyResets, mergeNodes } from './merge.ts'
import type { ComposeDocument } from './parse-documents.ts'
import {
  childOf,
  entriesOf,
  isMapNode,
  type SourceNode,
  textOf,
  withChild,
  withEntries,
  withoutPath,
} from './source-node.ts'

/** The file in which a service is looked up, and the context of the paths in it. */
type Scope = { document: ComposeDocument; context: LoadContext }

const KEYS = ['service', 'file']

/** Merges each service of a document onto the service that it `extends`, in this file or another. */
export const applyExtends = async (
  document: ComposeDocument,
  context: LoadContext,
): Promise<SourceNode> => {
  const services = childOf(document.root, 'services')
  if (!services || !isMapNode(services)) return document.root
  const resolved: [string, SourceNode][] = []
  for (const [name, service] of entriesOf(services))
    resolved.push([name, await resolveService(name, service, { document, context }, [])])
  return withChild(document.root, 'services', withEntries(services, resolved))
}

/** `chain` identifies the services that are being resolved, to detect a cycle. */
const resolveService = async (
  name: string,
  service: SourceNode,
  scope: Scope,
  chain: readonly string[],
): Promise<SourceNode> => {
  const reference = childOf(service, 'extends')
  if (reference === undefined) return service
  const own = withoutPath(service, ['extends'])
  const label = `services.${name}.extends`
  const report = (message: string, { at } = reference): SourceNode => {
    scope.context.diagnostics.problem({ ...at, message: `${label}: ${message}` })
    return own
  }
  for (const [key, node] of entriesOf(reference))
    if (!KEYS.includes(key)) report(`Compose has no key ${key}${suggest(key, KEYS)}`, node)
  const baseName = textOf(isMapNode(reference) ? childOf(reference, 'service') : reference)
  if (baseName === '') return report('expected the name of a service')
  const id = `${service.at.file} ${name}`
  if (chain.includes(id)) return report(`${name} extends itself`)
  const file = childOf(reference, 'file')
  const baseScope = file ? await loadScope(file, label, scope.context) : scope
  if (baseScope === undefined) return own
  const { root } = baseScope.document
  const base = childOf(childOf(root, 'services'), baseName)
  if (base === undefined) return report(`no service "${baseName}" in ${root.at.file}`)
  const path = ['services', name]
  const inherited = await resolveService(baseName, base, baseScope, [...chain, id])
  return mergeNodes(applyResets(inherited, scope.document.resetPaths, path), own, path)
}

/** Loads the file that `extends` names. Its paths are relative to its own directory. */
const loadScope = async (
  reference: SourceNode,
  label: string,
  outer: LoadContext,
): Promise<Scope | undefined> => {
  const file = await findReferencedFile(reference, label, outer)
  if (file === undefined) return undefined
  const context = { ...outer, directory: dirname(file) }
  const documents = await loadFile(file, context)
  const merged = documents.reduce<SourceNode>(
    (base, { root, resetPaths }) => mergeNodes(applyResets(base, resetPaths), root, []),
    { at: { file }, value: null },
  )
  const root = makePathsAbsolute(merged, context)
  return { document: { root, resetPaths: documents.at(-1)?.resetPaths ?? [] }, context }
}
