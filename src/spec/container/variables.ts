import { replaceVariables } from '../../lib/strings.ts'
import { NOT_REPLACED } from '../yaml/typos.ts'

/**
 * Variables that describe a child's node. They are also expanded in `command`, `entrypoint` and
 * `environment`.
 */
export const IDENTITY_VARIABLES = [
  'SERFNODE_NAME',
  'SERFNODE_ADDRESS',
  'SERFNODE_ROLE',
  'SERFNODE_HOST',
] as const

export type IdentityVariables = Readonly<Record<(typeof IDENTITY_VARIABLES)[number], string>>

const TWO_DOLLARS = '"$$" is not an escape here: both dollar signs are kept'

/**
 * Returns a warning if Compose would interpolate this string, since serfnode.yml does not. `$word`
 * may be part of a password, so it only counts when it is the whole string. In a `sh -c` command
 * the shell expands variables itself and gives `$$` its own meaning.
 */
export const interpolationWarning = (raw: string, command = raw): string | undefined => {
  const text = replaceVariables(raw, EXPANDED)
  if (SHELL_COMMAND.test(command)) return /\$\$[\w{(]/.test(text) ? TWO_DOLLARS : undefined
  if (/\$\{[A-Za-z_]|^\$[A-Z][A-Z0-9_]+$/.test(text)) return NOT_REPLACED
  return text.includes('$$') ? TWO_DOLLARS : undefined
}

/** Identity variables are expanded, so they cause no warning. */
const EXPANDED = Object.fromEntries(IDENTITY_VARIABLES.map((name) => [name, name]))

const SHELL_COMMAND = /(?:^|[\s/])(?:ba|da|a|k|z)?sh(?:\s+-[-\w]+)*\s+-\w*c\b/

/** For `A: ${A}` or `A=${A}`, returns `A`: the user meant to pass on the node's variable. */
export const findPassThroughVariable = (text: string, key: string): string | undefined => {
  const [, assigned = key, name] = /^(?:(\w+)=)?\$\{?(\w+)(?:[:?+-].*)?\}?$/s.exec(text) ?? []
  return assigned === name ? name : undefined
}
