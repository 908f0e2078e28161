# PID 1 of a lab host. Killing it ends all processes of the host at once, like a power loss.
# $1: the host's folder, $2: its name, $3: its engine's data folder, $4: a file that lists the folders
# created on this machine, which are removed with the last lab.
set -e
# /proc is still the outer one, so it shows this process's pid on the real machine.
read -r pid _ </proc/self/stat
mount -t proc proc /proc
hostname "$2"

# The host's private folders. It shares the rest of the file system with this machine.
resolv=$(readlink -f /etc/resolv.conf || true)
mount -t tmpfs -o mode=755 tmpfs /run
# As under systemd. A replicated volume reaches its users through it.
mount --make-shared /run
for each in /etc/docker /var/lib/docker /srv; do
  if [ ! -d "$each" ]; then
    echo "$each" >>"$4"
    mkdir -p "$each"
  fi
done
mkdir -p /run/lock "$1/etc-docker" "$1/srv" "$3"
mount --bind "$1/etc-docker" /etc/docker
mount --bind "$3" /var/lib/docker
if [ -e "$3/volumes.img" ]; then mount -o loop,X-mount.mkdir "$3/volumes.img" /var/lib/docker/volumes; fi
mount --bind "$1/srv" /srv
case $resolv in
/run/*)
  mkdir -p "${resolv%/*}"
  cp "$1/resolv.conf" "$resolv"
  ;;
*)
  if [ -e "$resolv" ]; then mount --bind "$1/resolv.conf" "$resolv"; fi
  ;;
esac

echo "$pid" >"$1/pid.new"
mv "$1/pid.new" "$1/pid"
# A waiting shell reaps the orphans that it inherits.
while :; do sleep 86400; done
