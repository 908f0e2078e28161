import { dirname, resolve } from 'node:path'
import { makePathsAbsolute } from './absolute-paths.ts'
import {
  asEntries,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isMapping,
  omitPath,
} from './compose-value.ts'
import { type ComposeLoadOptions, loadFile } from './load-file.ts'
import { mergeValues } from './merge.ts'
import { type ComposeDocument, locationKey } from './parse-documents.ts'

type ExtendsContext = ComposeLoadOptions & {
  file: string
  /** The project directory, against which relative paths are resolved. */
  folder: string
}

/**
 * Merges each service of a document onto the service that it `extends`, in this file or another.
 */
export const applyExtends = async (
  document: ComposeDocument,
  context: ExtendsContext,
): Promise<ComposeMapping> => {
  const tree = isMapping(document.tree) ? document.tree : {}
  const { services } = tree
  if (!isMapping(services)) return tree
  const resolved: [string, ComposeValue][] = []
  for (const [name] of asEntries(services)) {
    resolved.push([name, await resolveService(name, { ...document, tree }, context, [])])
  }
  return { ...tree, services: Object.fromEntries(resolved) }
}

const hasService = (tree: ComposeValue, name: string): boolean => {
  const services = isMapping(tree) ? tree['services'] : undefined
  return isMapping(services) && services[name] !== undefined
}

const resolveService = async (
  name: string,
  document: ComposeDocument,
  context: ExtendsContext,
  chain: readonly string[],
): Promise<ComposeValue> => {
  const { services } = isMapping(document.tree) ? document.tree : {}
  const service = isMapping(services) ? services[name] : undefined
  if (!isMapping(service) || service['extends'] === undefined) return service ?? null
  const { extends: rawExtends, ...overrides } = service
  const reference = isMapping(rawExtends) ? rawExtends : { service: rawExtends ?? null }
  const [base, file] = [asString(reference['service']), asString(reference['file'])]
  const path = ['services', name, 'extends']
  const report = (message: string): ComposeValue => {
    context.diagnostics.problem({
      ...(document.locations.get(locationKey(path)) ?? { file: context.file }),
      message,
    })
    return overrides
  }
  const baseFile = file === '' ? context.file : resolve(dirname(context.file), file)
  const baseId = `${baseFile} ${base}`
  if (chain.includes(baseId)) return report(`${path.join('.')}: ${base} extends itself`)
  const documents = file === '' ? [document] : await loadFile(baseFile, context)
  if (documents.length === 0) return overrides
  const baseDocument = documents.find(({ tree }) => hasService(tree, base))
  if (!baseDocument) {
    return report(`${path.join('.')}: no service "${base}" in ${baseFile}`)
  }
  const baseService = await resolveService(base, baseDocument, { ...context, file: baseFile }, [
    ...chain,
    baseId,
  ])
  const relocated =
    dirname(baseFile) === context.folder
      ? baseService
      : makePathsAbsolute(baseService, dirname(baseFile))
  const inherited = document.resetPaths
    .filter(([section, serviceName]) => section === 'services' && serviceName === name)
    .reduce((tree, [, , ...rest]) => omitPath(tree, rest), relocated)
  return mergeValues(inherited, overrides, ['services', name])
}
