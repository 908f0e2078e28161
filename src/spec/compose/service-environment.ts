import { type EnvLine, parseEnvFile } from '../container/env-file.ts'
import type { Diagnostics } from '../yaml/config-error.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  isMapping,
  type KeyPath,
} from './compose-value.ts'
import { interpolate, type VariableLookup } from './interpolate.ts'
import type { NormalizeContext } from './normalizers.ts'

type EnvironmentOptions = {
  lookup: VariableLookup
  readFile(path: string): Promise<string | undefined>
  diagnostics: Diagnostics
  context: NormalizeContext
}

/** Parses an env file. Values are interpolated from `lookup` and from earlier lines. */
export const parseComposeEnvFile = (
  file: string,
  text: string,
  { lookup, diagnostics }: Pick<EnvironmentOptions, 'lookup' | 'diagnostics'>,
): Map<string, string | null> => {
  const replace = (raw: string, earlier: readonly EnvLine[]): string => {
    const lookUpEarlier: VariableLookup = (variable) =>
      lookup(variable) ?? earlier.findLast(({ name }) => name === variable)?.value
    const result = interpolate(raw, { lookup: lookUpEarlier })
    return 'text' in result ? result.text : raw
  }
  const reporters = { report: diagnostics.problem, warn: diagnostics.warning }
  const lines = parseEnvFile(file, text, { ...reporters, replace })
  return new Map(lines.map(({ name, value }) => [name, value ?? lookup(name) ?? null]))
}

/** Merges a service's `env_file`s and its `environment`, which wins. */
export const resolveServiceEnvironment = async (
  service: ComposeMapping,
  path: KeyPath,
  { lookup, readFile, diagnostics, context }: EnvironmentOptions,
): Promise<ComposeMapping | undefined> => {
  const variables = new Map<string, string | null>()
  for (const entry of asList(service['env_file'])) {
    const file = context.resolve(asString(isMapping(entry) ? entry['path'] : entry))
    const text = await readFile(file)
    if (text === undefined) {
      const isRequired = !isMapping(entry) || entry['required'] !== false
      if (isRequired) context.report([...path, 'env_file'], `no such file: ${file}`)
      continue
    }
    for (const [name, value] of parseComposeEnvFile(file, text, { lookup, diagnostics }))
      variables.set(name, value)
  }
  for (const [name, value] of asEntries(service['environment'])) {
    variables.set(name, value === null ? (lookup(name) ?? null) : asString(value))
  }
  return variables.size > 0 ? Object.fromEntries(variables) : undefined
}
