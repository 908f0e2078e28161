import { PARENT_COMMANDS } from '../registry.ts'
import { type CommandCompletion, type CompletionSource, isTopLevel } from './spec.ts'

/** The script calls the subcommand `host ls` by the one word `host/ls`. */
const toKey = (command: CommandCompletion): CommandCompletion => ({
  ...command,
  name: command.name.replace(' ', '/'),
})

const toStatement = (kind: CompletionSource): string => {
  switch (kind.type) {
    case 'words':
      return `words='${kind.words.join(' ')}'`
    case 'names':
      return `words=$(serfnode $engine __complete ${kind.of} 2>/dev/null)`
    case 'files':
      return `compopt -o default; return`
    case 'anything':
      return 'return'
  }
}

/** The cases for the word after an option that takes a value. */
const valueCases = (commands: readonly CommandCompletion[]): string[] =>
  commands.flatMap(({ name, options }) =>
    options.flatMap(({ flags, value }) =>
      value
        ? `    ${flags.map((flag) => `${name}:${flag}`).join('|')}) ${toStatement(value)} ;;`
        : [],
    ),
  )

const argumentCases = (commands: readonly CommandCompletion[]): string[] =>
  commands.flatMap((command) =>
    command.arguments.map(
      ({ kind, repeats }, index) =>
        `    ${command.name}:${repeats ? '*' : index}) ${toStatement(kind)} ;;`,
    ),
  )

/** The bash script. Fixed words are embedded; names come from `serfnode __complete`. */
export const bashScript = (completions: readonly CommandCompletion[]): string => {
  const names = completions.filter(isTopLevel).map(({ name }) => name)
  const commands = completions.map(toKey)
  const valueOptions = commands.flatMap(({ name, options }) =>
    options.flatMap(({ flags, value }) => (value ? flags.map((flag) => `${name}:${flag}`) : [])),
  )
  return `# bash completion for serfnode, printed by: serfnode completion bash
_serfnode() {
  local cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD-1]} command= count=0 words= at
  # Pass the engine options on to __complete. Bash splits an address into several words.
  local engine= seen= first=1 flags='^[^ ]+(( +(-H|-c|--host|--context)[ =]+[^ ]+)+) '
  if [[ $COMP_LINE =~ $flags ]]; then
    engine=\${BASH_REMATCH[1]}
    while [[ $seen != "\${engine// /}" && $first -lt $COMP_CWORD ]]; do
      seen+=\${COMP_WORDS[first]}
      first=$((first + 1))
    done
  fi
  # Bash splits --option=value into three words.
  if [[ $cur == = ]]; then cur=
  elif [[ $prev == = ]]; then prev=\${COMP_WORDS[COMP_CWORD-2]}; fi
  for ((at = first; at < COMP_CWORD; at++)); do
    if [[ \${COMP_WORDS[at]} == [-=]* ]]; then continue; fi
    case "$command:\${COMP_WORDS[at-1]}" in
      *:=|${valueOptions.join('|')}) ;;
      ${Object.keys(PARENT_COMMANDS)
        .map((name) => `${name}:*`)
        .join('|')}) command+=/\${COMP_WORDS[at]} ;;
      *) if [[ -z $command ]]; then command=\${COMP_WORDS[at]}; else count=$((count + 1)); fi ;;
    esac
  done
  COMPREPLY=()
  case "$command:$prev" in
    :-c|:--context) words=$(serfnode __complete contexts 2>/dev/null) ;;
    :-H|:--host) return ;;
${valueCases(commands).join('\n')}
  esac
  if [[ -z $words && $cur == -* ]]; then
    case $command in
${commands.map(({ name, options }) => `      ${name}) words='${options.flatMap(({ flags }) => flags).join(' ')}' ;;`).join('\n')}
      '') words='--host --context --help --version' ;;
    esac
  elif [[ -z $words ]]; then
    case "$command:$count" in
    :0) words='${[...names, 'help'].join(' ')}' ;;
    help:0) words='${[...names, 'environment'].join(' ')}' ;;
${argumentCases(commands).join('\n')}
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
}
complete -F _serfnode serfnode
`
}
