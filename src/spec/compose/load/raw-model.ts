import { asMapping, asString, type ComposeMapping } from '../compose-value.ts'
import { makePathsAbsolute, withDefaultBuildContexts } from './absolute-paths.ts'
import { loadSources, type SourceOptions } from './load-sources.ts'
import { toComposeValue } from './source-node.ts'

/**
 * The merged files with their variables as written, and therefore neither validated nor in the long
 * syntax. Undefined if there is no Compose file.
 */
export const readRawModel = async (options: SourceOptions): Promise<ComposeMapping | undefined> => {
  const sources = await loadSources(options, { isRaw: true })
  if (sources === undefined) return undefined
  const root = makePathsAbsolute(withDefaultBuildContexts(sources.root), sources.context)
  const { name, version: _, ...model } = asMapping(toComposeValue(root))
  const isVariable = options.name === undefined && asString(name).includes('$')
  return { name: isVariable ? asString(name) : sources.name, ...model }
}
