import type { KeyPath } from '../compose-value.ts'
import type { VariableLookup, VariableState } from '../interpolate.ts'
import type { ComposeEnvFile, ComposeService } from '../model.ts'
import { parseDotEnv, parseRawEnv } from './env-files.ts'
import type { LoadContext } from './load-context.ts'
import { lookUpIn, recordLookups } from './project-variables.ts'

/** An entry of `env_file`, whether or not the file exists. */
export type EnvFileUse = {
  path: string
  /** The variables to which it gives a value. */
  names: readonly string[]
  /** Those that it takes from elsewhere. */
  variables: ReadonlyMap<string, VariableState>
}

type ServiceContext = LoadContext & {
  /** Reports a problem at a path within the service. */
  report(path: KeyPath, message: string): undefined
  onFile?(use: EnvFileUse): void
}

/** Gives each name in `environment` that has no value the value of the project's variable. */
export const withInheritedVariables = (
  service: ComposeService,
  { variables }: LoadContext,
): ComposeService => {
  if (service.environment === undefined) return service
  const lookup = lookUpIn(variables)
  const entries = Object.entries(service.environment).map(
    ([name, value]) => [name, value ?? lookup(name) ?? null] as const,
  )
  return { ...service, environment: Object.fromEntries(entries) }
}

/**
 * Reads `env_file` into `environment`, which wins. A file can use the variables of the project, of
 * `environment` and of earlier files, in this order.
 */
export const withEnvFilesRead = async (
  { env_file: files = [], ...service }: ComposeService,
  context: ServiceContext,
): Promise<ComposeService> => {
  const own = new Map(Object.entries(service.environment ?? {}))
  const lookup: VariableLookup = (name) =>
    lookUpIn(context.variables)(name) ?? own.get(name) ?? undefined
  const inherited = await readFiles(files, 'env_file', lookup, context)
  if (inherited.size === 0) return service
  return { ...service, environment: Object.fromEntries([...inherited, ...own]) }
}

/** Reads `label_file` into `labels`, which wins. A file can use earlier labels, but no variables. */
export const withLabelFilesRead = async (
  service: ComposeService,
  context: ServiceContext,
): Promise<ComposeService> => {
  const files = (service.label_file ?? []).map((path) => ({ path, required: true }))
  const inherited = await readFiles(files, 'label_file', () => undefined, context)
  if (inherited.size === 0) return service
  return { ...service, labels: { ...Object.fromEntries(inherited), ...service.labels } }
}

const readFiles = async (
  files: readonly ComposeEnvFile[],
  key: string,
  lookup: VariableLookup,
  { read, report, diagnostics, onFile, commandVariables }: ServiceContext,
): Promise<Map<string, string>> => {
  const values = new Map<string, string>()
  for (const [index, { path, required, format }] of files.entries()) {
    const result = await read(path)
    if (result.type !== 'text' && !(result.type === 'absent' && required === false)) {
      report([key, `${index}`], `${result.problem}: ${path}`)
      continue
    }
    const parse = format === 'raw' ? parseRawEnv : parseDotEnv
    const seen = new Map<string, VariableState>()
    const options = { lookup: recordLookups(lookup, seen), diagnostics, commandVariables }
    const entries = [...parse(path, result.type === 'text' ? result.text : '', options, values)]
    for (const entry of entries) values.set(...entry)
    onFile?.({
      path,
      names: entries.flatMap(([name, value]) => (value ? name : [])),
      variables: new Map([...seen].filter(([name]) => !values.get(name))),
    })
  }
  return values
}
