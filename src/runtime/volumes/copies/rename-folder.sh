# Renames the folder $1 to $2. The kernel refuses to replace a folder that has anything in it.
# Without $1, it is done already.
set -e
if [ -d "$1" ]; then
  { [ -z "$(ls -A "$1")" ] && [ -n "$(ls -A "$2")" ]; } || mv -T --no-copy "$1" "$2"
  sync "${2%/*}" "${1%/*}"
fi
