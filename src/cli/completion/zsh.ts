import type { CommandCompletion, CompletionSource, OptionCompletion } from './spec.ts'

/** In single quotes for the shell. */
const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`

/** Inside a spec of _arguments or _describe, where colons and brackets part things. */
const plain = (text: string): string => text.replace(/[[\]:\\]/g, '\\$&')

const actionOf = (kind: CompletionSource): string => {
  switch (kind.type) {
    case 'words':
      return `(${kind.words.join(' ')})`
    case 'names':
      return `_serfnode_${kind.of}`
    case 'files':
      return '_files'
    case 'anything':
      // An empty list. With no action, zsh lists an option that is typed here but does not insert it.
      return '( )'
  }
}

const optionSpecs = ({ flags, meaning, value, repeats }: OptionCompletion): string[] =>
  flags.map((flag) => {
    // One of an option's names is enough, unless it may come again.
    const others = repeats ? '*' : flags.length > 1 ? `(${flags.join(' ')})` : ''
    const equals = value && flag.startsWith('--') ? '=' : ''
    const action = value ? `:value:${actionOf(value)}` : ''
    return quoted(`${others}${flag}${equals}[${plain(meaning)}]${action}`)
  })

const commandCase = (command: CommandCompletion): string => {
  const places = command.arguments.map(({ name, kind, repeats }, at) =>
    quoted(`${repeats ? '*' : at + 1}:${plain(name)}:${actionOf(kind)}`),
  )
  const specs = [...command.options.flatMap(optionSpecs), ...places]
  return `    ${command.name})\n      _arguments -s ${specs.join(' \\\n        ')} ;;`
}

/** The completion for zsh: what is fixed stands in it, with its meaning; names are asked for. */
export const zshScript = (commands: readonly CommandCompletion[]): string => `#compdef serfnode
# zsh completion for serfnode, printed by: serfnode completion zsh
_serfnode_nodes() {
  compadd -- \${(f)"$(serfnode $serfnode_engine __complete nodes 2>/dev/null)"}
}
_serfnode_targets() {
  compadd -- \${(f)"$(serfnode $serfnode_engine __complete targets 2>/dev/null)"}
}
_serfnode() {
  local -a commands serfnode_engine
  # What says which engine is meant goes along when names are asked for.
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
${commands.map(({ name, summary }) => `    ${quoted(`${name}:${plain(summary)}`)}`).join('\n')}
    'help:display help for a command'
  )
  if (( CURRENT == 2 )); then
    _describe command commands
    return
  fi
  shift words
  (( CURRENT-- ))
  case $words[1] in
    help) _describe command commands ;;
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
