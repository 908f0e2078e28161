# A file may vanish while it is counted.
du -sB1 -- "$@" 2>/dev/null || true
