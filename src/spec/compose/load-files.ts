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

type MergedFiles = { tree: ComposeMapping; locations: LocationMap }

/** Merges the files in order, with variables, `extends` and `include` resolved. */
export const loadFiles = async (
  files: readonly string[],
  options: ComposeLoadOptions,
  chain: readonly string[] = [],
): Promise<MergedFiles> => {
  let tree: ComposeValue = {}
  const locations: LocationMap = new Map()
  for (const file of files) {
    for (const document of await loadFile(file, options)) {
      const extended = await applyExtends(document, {
        file,
        folder: dirname(files[0] ?? file),
        ...options,
      })
      for (const path of document.resetPaths) tree = omitPath(tree, path)
      const included = await loadIncludes(extended, file, options, [...chain, ...files])
      tree = mergeValues(mergeValues(tree, included, []), extended, [])
      for (const [key, location] of document.locations) locations.set(key, location)
    }
  }
  const { include: _, ...rest } = isMapping(tree) ? tree : {}
  return { tree: rest, locations }
}

/** Loads the files under `include:`, each entry as a project of its own. */
const loadIncludes = async (
  tree: ComposeMapping,
  file: string,
  options: ComposeLoadOptions,
  chain: readonly string[],
): Promise<ComposeValue> => {
  let merged: ComposeValue = {}
  for (const entry of asList(tree['include'])) {
    const paths = asList(isMapping(entry) ? entry['path'] : entry).map(asString)
    const files = paths.map((path) => resolve(dirname(file), path))
    const cycle = files.find((path) => chain.includes(path))
    if (cycle !== undefined) {
      options.diagnostics.problem({ file, message: `include: ${cycle} includes itself` })
      continue
    }
    const project = await loadFiles(files, options, chain)
    merged = mergeValues(merged, withAbsolutePaths(project.tree, dirname(files[0] ?? file)), [])
  }
  return merged
}

/** An included project's paths are relative to its own directory. */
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
