# Each line of _SERFNODE_SPECS is a command, a space, and one of its specs for _arguments.
_serfnode_nodes() {
  compadd -- ${(f)"$(serfnode $serfnode_engine __complete nodes 2>/dev/null)"}
}
_serfnode_targets() {
  compadd -- ${(f)"$(serfnode $serfnode_engine __complete targets 2>/dev/null)"}
}
_serfnode_services() {
  compadd -- ${(f)"$(serfnode $serfnode_engine __complete services 2>/dev/null)"}
}
_serfnode() {
  local -a commands specs serfnode_engine
  # Pass the engine options on to __complete.
  while (( CURRENT > 2 )) && [[ $words[2] == (-H|-c|--host|--context)(|=*) ]]; do
    if [[ $words[2] == *=* ]]; then
      serfnode_engine+=($words[2]); words[2]=(); (( CURRENT -= 1 ))
    elif (( CURRENT == 3 )); then
      if [[ $words[2] == -(c|-context) ]]; then compadd -- ${(f)"$(serfnode __complete contexts 2>/dev/null)"}; fi
      return
    else
      serfnode_engine+=($words[2,3]); words[2,3]=(); (( CURRENT -= 2 ))
    fi
  done
  commands=(${(f)_SERFNODE_COMMANDS} 'help:display help for a command')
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
  if (( CURRENT > 2 )) && [[ $words[2] != -* && $words[1] == (${~_SERFNODE_PARENTS}) ]]; then
    words[1,2]=("$words[1]/$words[2]"); (( CURRENT-- ))
  fi
  case $words[1] in
    help) commands+=('environment:list the variables'); _describe command commands ;;
    *) specs=(${(M)${(f)_SERFNODE_SPECS}:#"$words[1] "*})
      if (( $#specs )); then _arguments -s "${(@)specs#* }"; fi ;;
  esac
}
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
  _serfnode "$@"
else
  # Sourced from .zshrc, maybe before compinit.
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _serfnode serfnode
fi
