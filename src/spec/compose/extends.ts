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

type Where = ComposeLoadOptions & {
  file: string
  /** From which the paths of the project are meant. */
  folder: string
}

/** The file with each service on top of the one that it extends, of this file or another. */
export const applyExtends = async (
  read: ComposeDocument,
  where: Where,
): Promise<ComposeMapping> => {
  const tree = isMapping(read.tree) ? read.tree : {}
  const { services } = tree
  if (!isMapping(services)) return tree
  const done: [string, ComposeValue][] = []
  for (const [name] of asEntries(services)) {
    done.push([name, await extended(name, { ...read, tree }, where, [])])
  }
  return { ...tree, services: Object.fromEntries(done) }
}

const hasService = (tree: ComposeValue, name: string): boolean => {
  const services = isMapping(tree) ? tree['services'] : undefined
  return isMapping(services) && services[name] !== undefined
}

const extended = async (
  name: string,
  read: ComposeDocument,
  where: Where,
  above: readonly string[],
): Promise<ComposeValue> => {
  const { services } = isMapping(read.tree) ? read.tree : {}
  const service = isMapping(services) ? services[name] : undefined
  if (!isMapping(service) || service['extends'] === undefined) return service ?? null
  const { extends: written, ...own } = service
  const wanted = isMapping(written) ? written : { service: written ?? null }
  const [base, file] = [asString(wanted['service']), asString(wanted['file'])]
  const path = ['services', name, 'extends']
  const report = (message: string): ComposeValue => {
    where.findings.problem({
      ...(read.places.get(locationKey(path)) ?? { file: where.file }),
      message,
    })
    return own
  }
  const at = file === '' ? where.file : resolve(dirname(where.file), file)
  const here = `${at} ${base}`
  if (above.includes(here)) return report(`${path.join('.')}: ${base} extends itself`)
  const all = file === '' ? [read] : await loadFile(at, where)
  if (all.length === 0) return own
  const other = all.find(({ tree }) => hasService(tree, base))
  if (!other) {
    return report(`${path.join('.')}: no service "${base}" in ${at}`)
  }
  const found = await extended(base, other, { ...where, file: at }, [...above, here])
  const moved = dirname(at) === where.folder ? found : makePathsAbsolute(found, dirname(at))
  const kept = read.dropped
    .filter(([top, one]) => top === 'services' && one === name)
    .reduce((tree, [, , ...rest]) => omitPath(tree, rest), moved)
  return mergeValues(kept, own, ['services', name])
}
