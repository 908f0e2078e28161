import { stripQuotes } from '../../lib/strings.ts'
import type { Environment } from '../types.ts'
import type { Diagnostics } from '../yaml/config-error.ts'
import { parseYaml } from '../yaml/parse-yaml.ts'
import { suggest } from '../yaml/suggest.ts'
import { stringValue } from '../yaml/yaml-value.ts'
import type { Setting } from './setting.ts'
import { type NodeValues, settingList } from './settings.ts'

/** Reads the settings from environment variables. An empty variable counts as unset. */
export const readEnvironment = (
  rawEnv: Environment,
  diagnostics: Diagnostics,
): Partial<NodeValues> => {
  reportUnknownVariables(rawEnv, diagnostics)
  const env: Environment = Object.fromEntries(
    Object.entries(rawEnv).map(([name, text]) => [name, text && stripQuotes(text)]),
  )
  const entries = settingList.flatMap((setting) => {
    const names = setting.variables.filter((name) => (env[name] ?? '').trim() !== '')
    const distinctValues = new Set(names.map((name) => env[name]!.trim()))
    if (distinctValues.size > 1) {
      const message = `${names.join(' and ')} differ; set only one of them`
      diagnostics.problem({ file: 'environment', message })
    }
    const [name] = names
    const value =
      name === undefined ? undefined : readVariable(name, env[name]!, setting, diagnostics)
    return value === undefined ? [] : [[setting.name, value] as const]
  })
  return Object.fromEntries(entries)
}

/** The names of all variables, in the order of the settings table. */
export const variableNames = (): string[] => settingList.flatMap(({ variables }) => variables)

const readVariable = (
  name: string,
  text: string,
  { yaml = false, parser }: Setting<unknown>,
  diagnostics: Diagnostics,
): unknown => {
  const reporters = { report: diagnostics.problem, warn: diagnostics.warning }
  const value = yaml
    ? parseYaml({ file: 'environment', text, ...reporters, variable: name })
    : stringValue(text.trim(), name, reporters)
  return value === undefined ? undefined : parser.read(value)
}

const reportUnknownVariables = (env: Environment, diagnostics: Diagnostics): void => {
  const known = variableNames()
  for (const name of Object.keys(env).sort()) {
    if (env[name] === undefined || known.includes(name)) continue
    if (Object.hasOwn(OBSOLETE_VARIABLES, name)) {
      diagnostics.warning({ file: 'environment', message: `${name}: ${OBSOLETE_VARIABLES[name]}` })
    } else if (name.startsWith(PREFIX)) {
      const message = `unknown variable ${name}${suggestVariable(name, known) || SEE_HELP}`
      diagnostics.problem({ file: 'environment', message })
    }
  }
}

const SEE_HELP = '; see "serfnode help environment" for all of them'

/** Compares names without their common prefix. `SERFNODE_ROLE` suggests `ROLE`. */
const suggestVariable = (name: string, known: string[]): string => {
  const bare = name.slice(PREFIX.length)
  if (known.includes(bare)) return `; did you mean "${bare}"?`
  const prefixed = known.filter((variable) => variable.startsWith(PREFIX))
  const suggestion = suggest(
    bare,
    prefixed.map((variable) => variable.slice(PREFIX.length)),
  )
  return suggestion.replace('"', `"${PREFIX}`)
}

const PREFIX = 'SERFNODE_'

const OBSOLETE_VARIABLES: Readonly<Record<string, string>> = {
  DOCKER_BINARY: 'has no effect, the engine is reached through its socket',
}
