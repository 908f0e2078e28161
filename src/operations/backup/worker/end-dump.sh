# Ends each process that has $1 among its variables. The engine has no call that ends what it has started in a container.
for process in /proc/[0-9]*; do
  if grep -qF "$1" "$process/environ" 2>/dev/null; then kill "${process#/proc/}" 2>/dev/null; fi
done
