# Each line of _SERFNODE_TABLE is `options|value|argument KEY SOURCE`. This puts the source into BASH_REMATCH[1].
_serfnode_find() { [[ $_SERFNODE_TABLE =~ $'\n'"$1 $2 "([[:print:]]*) ]]; }

# Sets the caller's `words` from the source that was found. Fails if no words are to be offered.
_serfnode_offer() {
  # shellcheck disable=SC2086 # The engine options are several words.
  case ${BASH_REMATCH[1]} in
    words*) words=${BASH_REMATCH[1]#words } ;;
    names*) words=$(serfnode $engine __complete "${BASH_REMATCH[1]#names }" 2>/dev/null) || true ;;
    files) compopt -o default; return 1 ;;
    *) return 1 ;;
  esac
}

_serfnode() {
  local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD-1]} command='' count=0 words='' at
  # Pass the engine options on to __complete. Bash splits an address into several words.
  local engine='' seen='' first=1 flags='^[^ ]+(( +(-H|-c|--host|--context)[ =]+[^ ]+)+) '
  if [[ $COMP_LINE =~ $flags ]]; then
    engine=${BASH_REMATCH[1]}
    while [[ $seen != "${engine// /}" && $first -lt $COMP_CWORD ]]; do
      seen+=${COMP_WORDS[first]}
      first=$((first + 1))
    done
  fi
  # Bash splits --option=value into three words.
  if [[ $cur == = ]]; then cur=
  elif [[ $prev == = ]]; then prev=${COMP_WORDS[COMP_CWORD-2]}; fi
  for ((at = first; at < COMP_CWORD; at++)); do
    if [[ ${COMP_WORDS[at]} == [-=]* || ${COMP_WORDS[at-1]} == = ]]; then continue
    elif _serfnode_find value "$command:${COMP_WORDS[at-1]}"; then continue
    elif [[ -z $command ]]; then command=${COMP_WORDS[at]}
    elif [[ " $_SERFNODE_PARENTS " == *" $command "* ]]; then command+=/${COMP_WORDS[at]}
    else count=$((count + 1)); fi
  done
  COMPREPLY=()
  case "$command:$prev" in
    :-c|:--context) words=$(serfnode __complete contexts 2>/dev/null) ;;
    :-H|:--host) return ;;
    *) if _serfnode_find value "$command:$prev"; then _serfnode_offer || return 0; fi ;;
  esac
  if [[ -z $words && $cur == -* ]]; then
    if _serfnode_find options "$command"; then _serfnode_offer; fi
  elif [[ -z $words ]] && { _serfnode_find argument "$command:$count" || _serfnode_find argument "$command:*"; }; then
    _serfnode_offer || return 0
  fi
  # shellcheck disable=SC2207 # The bash 3 of macOS has no mapfile.
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
}
complete -F _serfnode serfnode
