import type { Diagnostics } from '../yaml/config-error.ts'
import { type ComposeValue, isMapping, type KeyPath, mapStrings } from './compose-value.ts'
import { interpolate, type VariableLookup } from './interpolate.ts'
import { type ComposeDocument, locationKey, parseDocuments } from './parse-documents.ts'

export type ComposeLoadOptions = {
  lookup: VariableLookup
  /** Undefined: there is no such file. */
  readFile(path: string): Promise<string | undefined>
  findings: Diagnostics
}

/** The documents of a file, as a rule one, with their variables replaced; none when it was reported why not. */
export const loadFile = async (
  file: string,
  { lookup, readFile, findings }: ComposeLoadOptions,
): Promise<ComposeDocument[]> => {
  const text = await readFile(file)
  if (text === undefined) {
    findings.problem({ file, message: 'no such file' })
    return []
  }
  const all = parseDocuments(file, text, findings) ?? []
  if (all.some(({ tree }) => tree !== null && !isMapping(tree))) {
    findings.problem({ file, message: 'expected a map with services' })
    return []
  }
  const unset = new Set<string>()
  const replaceIn =
    (read: ComposeDocument) =>
    (written: string, path: KeyPath): ComposeValue => {
      const onUnset = (name: string) => {
        if (unset.has(name)) return
        unset.add(name)
        const place = read.places.get(locationKey(path)) ?? { file }
        findings.warning({ ...place, message: `${name} is not set; using an empty string` })
      }
      const found = interpolate(written, { lookup, onUnset })
      if ('text' in found) return found.text
      const place = read.places.get(locationKey(path)) ?? { file }
      findings.problem({ ...place, message: `${path.join('.')}: ${found.problem}` })
      return written
    }
  return all.map((read) => ({ ...read, tree: mapStrings(read.tree ?? {}, replaceIn(read)) }))
}
