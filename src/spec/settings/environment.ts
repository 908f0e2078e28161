import { stripQuotes } from '../../lib/strings.ts'
import type { Environment } from '../types.ts'
import type { Diagnostics } from '../yaml/config-error.ts'
import { parseYaml } from '../yaml/parse-yaml.ts'
import { suggest } from '../yaml/suggest.ts'
import { stringValue } from '../yaml/yaml-value.ts'
import type { Setting } from './setting.ts'
import { type NodeValues, settingList } from './settings.ts'

/** The settings that the variables give; an empty variable counts as not given. */
export const readEnvironment = (given: Environment, findings: Diagnostics): Partial<NodeValues> => {
  refuseUnknown(given, findings)
  const env: Environment = Object.fromEntries(
    Object.entries(given).map(([name, text]) => [name, text && stripQuotes(text)]),
  )
  const found = settingList.flatMap((setting) => {
    const names = setting.variables.filter((name) => (env[name] ?? '').trim() !== '')
    const texts = new Set(names.map((name) => env[name]!.trim()))
    if (texts.size > 1) {
      const message = `${names.join(' and ')} differ; give one of them`
      findings.problem({ file: 'environment', message })
    }
    const [name] = names
    const value = name === undefined ? undefined : readVariable(name, env[name]!, setting, findings)
    return value === undefined ? [] : [[setting.name, value] as const]
  })
  return Object.fromEntries(found)
}

/** The names of all variables, in the order of the table. */
export const variableNames = (): string[] => settingList.flatMap(({ variables }) => variables)

const readVariable = (
  name: string,
  text: string,
  { yaml = false, shape }: Setting<unknown>,
  findings: Diagnostics,
): unknown => {
  const tell = { report: findings.problem, warn: findings.warning }
  const value = yaml
    ? parseYaml({ file: 'environment', text, ...tell, variable: name })
    : stringValue(text.trim(), name, tell)
  return value === undefined ? undefined : shape.read(value)
}

const refuseUnknown = (env: Environment, findings: Diagnostics): void => {
  const known = variableNames()
  for (const name of Object.keys(env).sort()) {
    if (env[name] === undefined || known.includes(name)) continue
    if (Object.hasOwn(GONE, name)) {
      findings.warning({ file: 'environment', message: `${name}: ${GONE[name]}` })
    } else if (name.startsWith(PREFIX)) {
      const message = `unknown variable ${name}${suggestVariable(name, known) || SEE}`
      findings.problem({ file: 'environment', message })
    }
  }
}

const SEE = '; see "serfnode run --help" for all of them'

/** Compared without the prefix, which many have in common; `SERFNODE_ROLE` means `ROLE`. */
const suggestVariable = (name: string, known: string[]): string => {
  const bare = name.slice(PREFIX.length)
  if (known.includes(bare)) return `; did you mean "${bare}"?`
  const prefixed = known.filter((each) => each.startsWith(PREFIX))
  const near = suggest(
    bare,
    prefixed.map((each) => each.slice(PREFIX.length)),
  )
  return near.replace('"', `"${PREFIX}`)
}

const PREFIX = 'SERFNODE_'

const GONE: Readonly<Record<string, string>> = {
  DOCKER_BINARY: 'has no effect, the engine is reached through its socket',
}
