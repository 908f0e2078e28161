import { dirname, resolve } from 'node:path'
import { makePathsAbsolute } from './absolute-paths.ts'
import {
  asList,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isMapping,
  omitPath,
} from './compose-value.ts'
import { applyExtends } from './extends.ts'
import { type ComposeLoadOptions, loadFile } from './load-file.ts'
import { mergeValues } from './merge.ts'
import type { LocationMap } from './parse-documents.ts'

export type MergedFiles = { tree: ComposeMapping; places: LocationMap }

/** The files on top of each other, with variables, `extends` and `include` put in. */
export const loadFiles = async (
  files: readonly string[],
  options: ComposeLoadOptions,
  above: readonly string[] = [],
): Promise<MergedFiles> => {
  let tree: ComposeValue = {}
  const places: LocationMap = new Map()
  for (const file of files) {
    for (const read of await loadFile(file, options)) {
      const own = await applyExtends(read, { file, folder: dirname(files[0] ?? file), ...options })
      for (const path of read.dropped) tree = omitPath(tree, path)
      const included = await include(own, file, options, [...above, ...files])
      tree = mergeValues(mergeValues(tree, included, []), own, [])
      for (const [key, place] of read.places) places.set(key, place)
    }
  }
  const { include: _, ...rest } = isMapping(tree) ? tree : {}
  return { tree: rest, places }
}

/** What other projects' files bring along, each read as a project of its own. */
const include = async (
  tree: ComposeMapping,
  file: string,
  options: ComposeLoadOptions,
  above: readonly string[],
): Promise<ComposeValue> => {
  let found: ComposeValue = {}
  for (const one of asList(tree['include'])) {
    const paths = asList(isMapping(one) ? one['path'] : one).map(asString)
    const files = paths.map((path) => resolve(dirname(file), path))
    const circle = files.find((path) => above.includes(path))
    if (circle !== undefined) {
      options.findings.problem({ file, message: `include: ${circle} includes itself` })
      continue
    }
    const own = await loadFiles(files, options, above)
    found = mergeValues(found, withAbsolutePaths(own.tree, dirname(files[0] ?? file)), [])
  }
  return found
}

/** The services of another folder, which name their files from there. */
const withAbsolutePaths = (tree: ComposeMapping, folder: string): ComposeMapping => {
  const services = tree['services']
  if (!isMapping(services)) return tree
  return {
    ...tree,
    services: Object.fromEntries(
      Object.entries(services).map(([name, service]) => [name, makePathsAbsolute(service, folder)]),
    ),
  }
}
