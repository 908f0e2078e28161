# Prints the path of the program $1, or nothing.
command -v "$1" || true
