# The parent of a lab's QEMU. Killing it kills QEMU. $1: the VM's folder, then the command.
set -e
# /proc is still the outer one, so it shows this process's pid on the real machine.
read -r pid _ </proc/self/stat
echo "$pid" >"$1/pid.new"
mv "$1/pid.new" "$1/pid"
shift
"$@"
