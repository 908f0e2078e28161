// Most commands read a project without running its `env_command`. These rules keep them working,
// make them mean the same project as `up` does, and keep the output out of the parsers' messages.

import type { ConfigProblem, Diagnostics } from '../../yaml/config-error.ts'
import type { KeyPath } from '../compose-value.ts'
import type { SourceLocation } from './source-node.ts'

export type CommandVariables = {
  /** The variables whose value the output has changed. Undefined if the command was not run. */
  supplied: ReadonlySet<string> | undefined
  /** Says that the value at this place has such a variable, or a placeholder for one. */
  mark(at: SourceLocation, path: KeyPath): void
}

/** What `down -v`, `restart`, `pull` and others act on. They would act on something else than `up`. */
const IDENTITY_KEYS = [
  /^(name|include|networks)(\.|$)/,
  /^x-serfnode\.(cluster|env_command)(\.|$)/,
  /^services\.\*\.(extends|profiles|image|volumes|networks|deploy\.placement)(\.|$)/,
  /^volumes\.\*\.(name|external)(\.|$)/,
  /^(configs|secrets)\.\*\.file$/,
]

export const isIdentityKey = (path: KeyPath): boolean => {
  const pattern = path.map((key, index) => (index === 1 && path[0] !== 'x-serfnode' ? '*' : key))
  return IDENTITY_KEYS.some((keys) => keys.test(pattern.join('.')))
}

export const NOT_FROM_COMMAND =
  'commands such as down need this value without running x-serfnode.env_command, so set it in .env or in the shell'

/** The value of an unset variable while the command has not been run. */
export const placeholderFor = (name: string): string => `\${${name}}`

export const findPlaceholder = (command: CommandVariables | undefined) =>
  command && !command.supplied ? placeholderFor : undefined

/**
 * Parsers quote, shorten and split values. So a finding about a marked value gets a message of its
 * own, or is dropped if the value is only a placeholder.
 */
export const trackCommandVariables = (
  diagnostics: Diagnostics,
  supplied: CommandVariables['supplied'],
): { diagnostics: Diagnostics; commandVariables: CommandVariables } => {
  const marked = new Map<string, KeyPath>()
  let hasDropped = false
  const filter = (kind: 'problem' | 'warning', verdict: string) => (finding: ConfigProblem) => {
    const path = marked.get(toPlace(finding))
    if (!path) return diagnostics[kind](finding)
    hasDropped ||= kind === 'problem'
    if (!supplied) return
    const [expected = ''] = /(?<=found .*), expected [^;"]*(?=;|$)/.exec(finding.message) ?? []
    const message = `${path.join('.')}: the value with the output of env_command ${verdict}${expected}`
    diagnostics[kind]({ ...finding, message, steps: undefined })
  }
  return {
    commandVariables: { supplied, mark: (at, path) => void marked.set(toPlace(at), path) },
    diagnostics: {
      ...diagnostics,
      problem: filter('problem', 'is not valid'),
      warning: filter('warning', 'may not be read as you mean it'),
      // A refused value is missing from the model, which must not count as a further mistake.
      hasProblems: () => hasDropped || diagnostics.hasProblems(),
    },
  }
}

const toPlace = ({ file, line, column }: SourceLocation): string => `${file}:${line}:${column}`
