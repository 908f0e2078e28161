# Installs the distribution's Docker packages. Newer releases ship the client separately, and engine access
# over ssh needs it; the engine runs git for a Git build context. An interrupted installation is resumed by
# the next run. The shell reads the script from stdin, so `main` gets /dev/null, or apt and dpkg would consume
# the rest as answers. Existing configuration files are kept without prompting. apt's own option to wait
# covers only one of its three locks, and does not cover dpkg.
when_unlocked() {
  give_up=$(($(date +%s) + LOCK_WAIT_MINUTES * 60))
  until errors=$($as_root env DEBIAN_FRONTEND=noninteractive LC_ALL=C "$@" 2>&1 >&3); do
    status=$?
    case $errors in
      *'Could not get lock'*|*'locked by another process'*) ;;
      *) echo "$errors"; return $status ;;
    esac
    pid=$(echo "$errors" | sed -n 's/.* process \(with pid \)\?\([0-9]\+\).*/\2/p' | head -n 1)
    holder='another program'
    if [ -r "/proc/$pid/comm" ]; then holder="$(cat "/proc/$pid/comm") (process $pid)"; fi
    echo "${WAITING}$holder, which is using apt"
    if [ "$(date +%s)" -ge $give_up ]; then exit "$APT_BUSY"; fi
    sleep 2
  done 3>&1
  if [ -n "$errors" ]; then echo "$errors"; fi
}
install_packages() {
  # shellcheck source=/dev/null
  . /etc/os-release
  case " $ID $ID_LIKE " in *' debian '*|*' ubuntu '*) ;; *) exit "$NOT_DEBIAN" ;; esac
  when_unlocked apt-get -q update || exit
  offered=$(LC_ALL=C apt-cache policy docker.io | sed -n 's/^ *Candidate: \([0-9]\)/\1/p')
  if ! dpkg --compare-versions "$offered" ge 20.10; then
    case $errors in *'Failed to fetch'*) exit 100 ;; *) exit "$NO_PACKAGE" ;; esac
  fi
  client=$(apt-cache search --names-only '^docker-cli$' | cut -d ' ' -f 1)
  when_unlocked dpkg --force-confdef --force-confold --configure -a
  when_unlocked apt-get -q -o DPkg::Options::=--force-confdef -o DPkg::Options::=--force-confold \
    install -y --no-install-recommends docker.io iptables ca-certificates git ${client:+"$client"} || exit
}
main() {
  if docker version >/dev/null 2>&1; then echo 'Docker is already installed'; exit 0; fi
  as_root=
  if [ "$(id -u)" != 0 ]; then as_root='sudo -n'; $as_root true || exit "$NOT_ROOT"; fi
  $as_root docker version >/dev/null 2>&1 || install_packages
  if [ "$(id -u)" != 0 ]; then $as_root usermod -aG docker "$(id -un)" || exit; fi
  tries=0
  until $as_root docker version >/dev/null 2>&1; do
    if [ $tries = 0 ]; then $as_root service docker start; fi
    tries=$((tries + 1))
    if [ $tries -gt 60 ]; then exit "$NO_START"; fi
    sleep 0.5
  done
  echo 'Docker is installed'
}
main </dev/null
