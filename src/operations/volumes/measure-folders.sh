# Prints the space on disk of each folder, an empty line, and then the length of its files.
# A file may vanish while it is counted.
du -sB1 -- "$@" 2>/dev/null || true
echo
du -sB1 --apparent-size -- "$@" 2>/dev/null || true
