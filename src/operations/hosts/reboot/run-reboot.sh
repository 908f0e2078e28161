# Runs the command line $1, and prints its exit code as the last line.
sh -c "$1" </dev/null 2>&1
printf '\nexit=%s' "$?"
