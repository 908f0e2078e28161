import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { PARENT_COMMANDS } from '../registry.ts'
import {
  type CommandCompletion,
  type CompletionSource,
  isTopLevel,
  type OptionCompletion,
} from './spec.ts'

/** Escapes the colons and brackets that are separators in a spec of _arguments or _describe. */
const escapeSpec = (text: string): string => text.replace(/[[\]:\\]/g, '\\$&')

const toAction = (kind: CompletionSource): string => {
  switch (kind.type) {
    case 'words':
      return `(${kind.words.join(' ')})`
    case 'names':
      return `_serfnode_${kind.of}`
    case 'files':
      return '_files'
    case 'anything':
      // An empty list. With no action, zsh lists an option that is typed here but does not insert
      // it.
      return '( )'
  }
}

const optionSpecs = ({ flags, meaning, value, repeats }: OptionCompletion): string[] =>
  flags.map((flag) => {
    // The short and the long name exclude each other, unless the option can be repeated.
    const exclusions = repeats ? '*' : flags.length > 1 ? `(${flags.join(' ')})` : ''
    const equals = value && flag.startsWith('--') ? '=' : ''
    const action = value ? `:value:${toAction(value)}` : ''
    return `${exclusions}${flag}${equals}[${escapeSpec(meaning)}]${action}`
  })

const commandSpecs = (command: CommandCompletion): string[] => {
  const argumentSpecs = command.arguments.map(
    ({ name, kind, repeats }, index) =>
      `${repeats ? '*' : index + 1}:${escapeSpec(name)}:${toAction(kind)}`,
  )
  const specs = [...command.options.flatMap(optionSpecs), ...argumentSpecs]
  return specs.map((spec) => `${command.name.replace(' ', '/')} ${spec}`)
}

/** The zsh script. Fixed words are embedded with their descriptions; names come from `serfnode __complete`. */
export const zshScript = (commands: readonly CommandCompletion[]): string => {
  const summaries = commands
    .filter(isTopLevel)
    .map(({ name, summary }) => `${name}:${escapeSpec(summary)}`)
  const script = withVariables(embedScript('./completion.zsh', import.meta.url), {
    _SERFNODE_PARENTS: Object.keys(PARENT_COMMANDS).join('|'),
    _SERFNODE_COMMANDS: `\n${summaries.join('\n')}`,
    _SERFNODE_SPECS: `\n${commands.flatMap(commandSpecs).join('\n')}`,
  })
  return `#compdef serfnode\n# zsh completion for serfnode, printed by: serfnode completion zsh\n${script}`
}
