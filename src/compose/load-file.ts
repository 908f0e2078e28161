import type { Findings } from '../config/config-error.ts'
import { keyOf, type ReadTree, readTrees } from './read-tree.ts'
import { isBranch, mapTexts, type Path, type Tree } from './tree.ts'
import { interpolate, type Lookup } from './variables.ts'

export type LoadOptions = {
  lookup: Lookup
  /** Undefined: there is no such file. */
  readFile(path: string): Promise<string | undefined>
  findings: Findings
}

/** The documents of a file, as a rule one, with their variables replaced; none when it was reported why not. */
export const loadFile = async (
  file: string,
  { lookup, readFile, findings }: LoadOptions,
): Promise<ReadTree[]> => {
  const text = await readFile(file)
  if (text === undefined) {
    findings.problem({ file, message: 'no such file' })
    return []
  }
  const all = readTrees(file, text, findings) ?? []
  if (all.some(({ tree }) => tree !== null && !isBranch(tree))) {
    findings.problem({ file, message: 'expected a map with services' })
    return []
  }
  const unset = new Set<string>()
  const replaceIn =
    (read: ReadTree) =>
    (written: string, path: Path): Tree => {
      const onUnset = (name: string) => {
        if (unset.has(name)) return
        unset.add(name)
        const place = read.places.get(keyOf(path)) ?? { file }
        findings.warning({ ...place, message: `${name} is not set; using an empty string` })
      }
      const found = interpolate(written, { lookup, onUnset })
      if ('text' in found) return found.text
      const place = read.places.get(keyOf(path)) ?? { file }
      findings.problem({ ...place, message: `${path.join('.')}: ${found.problem}` })
      return written
    }
  return all.map((read) => ({ ...read, tree: mapTexts(read.tree ?? {}, replaceIn(read)) }))
}
