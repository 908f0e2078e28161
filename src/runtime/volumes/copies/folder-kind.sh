# Prints the FolderKind of $1. The other arguments are its mounted parts.
cd "$1" 2>/dev/null || { [ -f "$1" ] && echo file || echo special; exit; }
shift
for part; do [ "$(realpath -qe "./$part")" = "$PWD/$part" ] || { echo linked; exit; }; done
[ -n "$(find . -mindepth 1 -print -quit)" ] && echo folder || echo empty
