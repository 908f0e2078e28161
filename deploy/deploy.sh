#!/bin/sh
# deploy.sh [stop] [option of ansible-playbook...] [variable=value...]
# The nodes' addresses go to stdout, all else to stderr. Values are YAML: mapped_ports='["80:80"]'
set -eu
here=$(dirname "$0")
export ANSIBLE_CONFIG="${ANSIBLE_CONFIG:-$here/ansible.cfg}"
play=deploy
if [ "${1-}" = stop ]; then
  play=stop
  shift
fi
count=$#
last=
while [ "$count" -gt 0 ]; do
  arg=$1
  shift
  case $last in
    # These options take the next argument as their value.
    -e | --extra-vars) last= ;;
    *)
      last=$arg
      case $arg in
        -*) ;;
        *=*)
          set -- "$@" -e
          arg="{${arg%%=*}: ${arg#*=}}"
          ;;
      esac
      ;;
  esac
  set -- "$@" "$arg"
  count=$((count - 1))
done
addresses=$(mktemp)
trap 'rm -f "$addresses"' EXIT
code=0
ansible-playbook "$here/$play.yml" -e "tempfile=$addresses" "$@" >&2 || code=$?
cat "$addresses"
exit "$code"
