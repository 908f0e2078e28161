import { PARENT_COMMANDS } from '../registry.ts'
import {
  type CommandCompletion,
  type CompletionSource,
  isTopLevel,
  type OptionCompletion,
} from './spec.ts'

const shellQuote = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`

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
    return shellQuote(`${exclusions}${flag}${equals}[${escapeSpec(meaning)}]${action}`)
  })

const commandCase = (command: CommandCompletion): string => {
  const argumentSpecs = command.arguments.map(({ name, kind, repeats }, index) =>
    shellQuote(`${repeats ? '*' : index + 1}:${escapeSpec(name)}:${toAction(kind)}`),
  )
  const specs = [...command.options.flatMap(optionSpecs), ...argumentSpecs]
  return `    ${command.name.replace(' ', '/')})\n      _arguments -s ${specs.join(' \\\n        ')} ;;`
}

/**
 * The zsh script. Fixed words are embedded with their descriptions; names come from `serfnode
 * __complete`.
 */
export const zshScript = (commands: readonly CommandCompletion[]): string => `#compdef serfnode
# zsh completion for serfnode, printed by: serfnode completion zsh
_serfnode_nodes() {
  compadd -- \${(f)"$(serfnode $serfnode_engine __complete nodes 2>/dev/null)"}
}
_serfnode_targets() {
  compadd -- \${(f)"$(serfnode $serfnode_engine __complete targets 2>/dev/null)"}
}
_serfnode_services() {
  compadd -- \${(f)"$(serfnode $serfnode_engine __complete services 2>/dev/null)"}
}
_serfnode() {
  local -a commands serfnode_engine
  # Pass the engine options on to __complete.
  while (( CURRENT > 2 )) && [[ $words[2] == (-H|-c|--host|--context)(|=*) ]]; do
    if [[ $words[2] == *=* ]]; then
      serfnode_engine+=($words[2]); words[2]=(); (( CURRENT -= 1 ))
    elif (( CURRENT == 3 )); then
      if [[ $words[2] == -(c|-context) ]]; then compadd -- \${(f)"$(serfnode __complete contexts 2>/dev/null)"}; fi
      return
    else
      serfnode_engine+=($words[2,3]); words[2,3]=(); (( CURRENT -= 2 ))
    fi
  done
  commands=(
${commands
  .filter(isTopLevel)
  .map(({ name, summary }) => `    ${shellQuote(`${name}:${escapeSpec(summary)}`)}`)
  .join('\n')}
    'help:display help for a command'
  )
  if (( CURRENT == 2 )); then
    _describe command commands
    return
  fi
  shift words
  (( CURRENT-- ))
  # Skip the options between compose and its command.
  while [[ $words[1] == compose && $words[2] == -* ]]; do
    local last=3
    if [[ $words[2] == (--compatibility|*=*) ]]; then last=2; fi
    (( CURRENT > last )) || break
    words[2,last]=(); (( CURRENT -= last - 1 ))
  done
  # A subcommand becomes one word: host/ls.
  if (( CURRENT > 2 )) && [[ $words[2] != -* && $words[1] == (${Object.keys(PARENT_COMMANDS).join('|')}) ]]; then
    words[1,2]=("$words[1]/$words[2]"); (( CURRENT-- ))
  fi
  case $words[1] in
    help) commands+=('environment:list the variables'); _describe command commands ;;
${commands.map(commandCase).join('\n')}
  esac
}
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
  _serfnode "$@"
else
  # Sourced from .zshrc, maybe before compinit.
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _serfnode serfnode
fi
`
