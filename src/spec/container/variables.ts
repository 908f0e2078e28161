import { replaceVariables } from '../../lib/strings.ts'
import { NOT_REPLACED } from '../yaml/typos.ts'

/** What a child knows of its node by variables, also in `command`, `entrypoint` and `environment`. */
export const IDENTITY_VARIABLES = [
  'SERFNODE_NAME',
  'SERFNODE_ADDRESS',
  'SERFNODE_ROLE',
  'SERFNODE_HOST',
] as const

export type IdentityVariables = Readonly<Record<(typeof IDENTITY_VARIABLES)[number], string>>

const TWO_DOLLARS = '"$$" stays two dollars here'

/**
 * What to say of a text in which Compose would replace something; undefined: nothing. One dollar
 * before a word may belong to a password, unless there is nothing else. The shell of a `command`
 * does replace variables, and has a meaning of its own for `$$`.
 */
export const interpolationWarning = (written: string, command = written): string | undefined => {
  const text = replaceVariables(written, KNOWN)
  if (SHELL.test(command)) return /\$\$[\w{(]/.test(text) ? TWO_DOLLARS : undefined
  if (/\$\{[A-Za-z_]|^\$[A-Z][A-Z0-9_]+$/.test(text)) return NOT_REPLACED
  return text.includes('$$') ? TWO_DOLLARS : undefined
}

/** These are replaced. */
const KNOWN = Object.fromEntries(IDENTITY_VARIABLES.map((name) => [name, name]))

const SHELL = /(?:^|[\s/])(?:ba|da|a|k|z)?sh(?:\s+-[-\w]+)*\s+-\w*c\b/

/** The variable of the node that `A: ${A}` or `A=${A}` is meant to take. */
export const findPassThroughVariable = (text: string, key: string): string | undefined => {
  const [, before = key, name] = /^(?:(\w+)=)?\$\{?(\w+)(?:[:?+-].*)?\}?$/s.exec(text) ?? []
  return before === name ? name : undefined
}
