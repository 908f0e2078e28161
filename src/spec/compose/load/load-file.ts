import type { KeyPath } from '../compose-value.ts'
import { interpolate, type VariableState } from '../interpolate.ts'
import { findPlaceholder, isIdentityKey, NOT_FROM_COMMAND } from './command-variables.ts'
import type { LoadContext } from './load-context.ts'
import { type ComposeDocument, parseDocuments } from './parse-documents.ts'
import { lookUpIn, recordLookups } from './project-variables.ts'
import { isMapNode, mapChildren, type SourceNode, withValue } from './source-node.ts'

/**
 * Reads the documents of a file (usually one) and interpolates variables. Empty documents are left
 * out, and after a reported problem there are none.
 */
export const loadFile = async (file: string, context: LoadContext): Promise<ComposeDocument[]> => {
  const { read, diagnostics } = context
  const result = await read(file)
  if (result.type !== 'text') {
    diagnostics.problem({ file, message: result.problem })
    return []
  }
  const parsed = parseDocuments(file, result.text, diagnostics) ?? []
  const documents = parsed.filter(({ root }) => root.value !== null)
  const malformed = documents.find(({ root }) => !isMapNode(root))
  if (malformed) {
    diagnostics.problem({ ...malformed.root.at, message: 'expected a map with services' })
    return []
  }
  const interpolateNode = createInterpolator(context)
  return documents.map((document) => ({ ...document, root: interpolateNode(document.root, []) }))
}

/** Warns once about each variable that is not set. */
const createInterpolator = (context: LoadContext) => {
  const { variables, isRaw, diagnostics, commandVariables, neededKey } = context
  const unset = new Set<string>()
  const interpolateNode = (node: SourceNode, path: KeyPath): SourceNode => {
    if (typeof node.value !== 'string')
      return mapChildren(node, (child, key) => interpolateNode(child, [...path, key]))
    if (isRaw && !namesWhatToLoad(path)) return node
    const onUnset = (name: string): void => {
      if (unset.has(name)) return
      unset.add(name)
      diagnostics.warning({ ...node.at, message: `${name} is not set; using an empty string` })
    }
    const seen = new Map<string, VariableState>()
    const lookup = recordLookups(lookUpIn(variables), seen)
    const isIdentity = commandVariables !== undefined && isIdentityKey(path)
    const isNeeded = neededKey?.every((key, index) => key === path[index])
    const fill = isIdentity || isNeeded ? undefined : findPlaceholder(commandVariables)
    const placeholder =
      fill &&
      ((name: string): string => {
        seen.set(name, 'filled')
        return fill(name)
      })
    const result = interpolate(node.value, { lookup, onUnset, placeholder })
    const refuse = (problem: string): SourceNode => {
      const advice = isIdentity && !neededKey ? `; ${NOT_FROM_COMMAND}` : ''
      diagnostics.problem({ ...node.at, message: `${path.join('.')}: ${problem}${advice}` })
      return node
    }
    if ('problem' in result) return refuse(result.problem)
    if (seen.size === 0) return withValue(node, result.text)
    const supplied = [...seen.keys()].find((name) => commandVariables?.supplied?.has(name))
    if (supplied && isIdentity) return refuse(`${supplied} comes from the command`)
    if (supplied || (placeholder && result.text.includes('${')))
      commandVariables?.mark(node.at, path)
    return withValue({ ...node, variables: seen }, result.text)
  }
  return interpolateNode
}

const namesWhatToLoad = ([section, , key]: KeyPath): boolean =>
  section === 'include' || (section === 'services' && key === 'extends')
