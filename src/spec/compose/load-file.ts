import type { Diagnostics } from '../yaml/config-error.ts'
import { type ComposeValue, isMapping, type KeyPath, mapStrings } from './compose-value.ts'
import { interpolate, type VariableLookup } from './interpolate.ts'
import { type ComposeDocument, locationKey, parseDocuments } from './parse-documents.ts'

export type ComposeLoadOptions = {
  lookup: VariableLookup
  /** Resolves to undefined if the file does not exist. */
  readFile(path: string): Promise<string | undefined>
  diagnostics: Diagnostics
}

/**
 * Reads the documents of a file (usually one) and interpolates variables. Empty after a reported
 * problem.
 */
export const loadFile = async (
  file: string,
  { lookup, readFile, diagnostics }: ComposeLoadOptions,
): Promise<ComposeDocument[]> => {
  const text = await readFile(file)
  if (text === undefined) {
    diagnostics.problem({ file, message: 'no such file' })
    return []
  }
  const documents = parseDocuments(file, text, diagnostics) ?? []
  if (documents.some(({ tree }) => tree !== null && !isMapping(tree))) {
    diagnostics.problem({ file, message: 'expected a map with services' })
    return []
  }
  const unset = new Set<string>()
  const interpolateIn =
    (document: ComposeDocument) =>
    (raw: string, path: KeyPath): ComposeValue => {
      const onUnset = (name: string) => {
        if (unset.has(name)) return
        unset.add(name)
        const location = document.locations.get(locationKey(path)) ?? { file }
        diagnostics.warning({ ...location, message: `${name} is not set; using an empty string` })
      }
      const result = interpolate(raw, { lookup, onUnset })
      if ('text' in result) return result.text
      const location = document.locations.get(locationKey(path)) ?? { file }
      diagnostics.problem({ ...location, message: `${path.join('.')}: ${result.problem}` })
      return raw
    }
  return documents.map((document) => ({
    ...document,
    tree: mapStrings(document.tree ?? {}, interpolateIn(document)),
  }))
}
