# Keeps the network namespace of a lab's switch alive. $1: the switch's folder.
# `ip netns` would use a mount instead, which cannot be removed while it is also mounted elsewhere: the
# engine does that when it copies a file into a container that has the machine's root folder.
set -e
# /proc is still the outer one, so it shows this process's pid on the real machine.
read -r pid _ </proc/self/stat
echo "$pid" >"$1/pid.new"
mv "$1/pid.new" "$1/pid"
while :; do sleep 86400; done
