# Runs before rename-folder.sh. The note $3 tells a rename that has happened from a copy that was never there.
set -e
[ ! -d "$1" ] || { touch "$3"; sync "${3%/*}"; }
[ -e "$3" ] || { echo "the copy $1 is gone" >&2; exit 1; }
