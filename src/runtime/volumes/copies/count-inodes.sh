# Prints how many different files the folder $1 has, but only if one of them has more than $2 names.
[ -z "$(find "$1" ! -type d -links "+$2" -print -quit)" ] || find "$1" ! -type d -printf '%i\n' | sort -u | wc -l
