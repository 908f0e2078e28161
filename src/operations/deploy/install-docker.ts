import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'

const NOT_DEBIAN = 80
const NOT_ROOT = 81
const NO_PACKAGE = 83
const APT_BUSY = 84

/** A new server may spend ten minutes on its first unattended upgrade. */
const LOCK_WAIT_MINUTES = 15
const WAITING = 'waiting for '

const INSTALL_YOURSELF =
  'install Docker Engine there (https://docs.docker.com/engine/install/), start it with: systemctl enable --now docker\nthen repeat this command; on a server with a current Debian or Ubuntu, it installs Docker itself'

/** The script's own exit codes. Any other comes from apt. */
const EXIT_CODES: Record<number, [what: string, hint: string]> = {
  [NOT_DEBIAN]: ['the host runs neither Debian nor Ubuntu', INSTALL_YOURSELF],
  [NOT_ROOT]: [
    'this user needs a password to become root',
    'log in as root, or let the user become root without a password: echo "USER ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/USER',
  ],
  82: ['Docker is installed but does not start', 'see why on that host: journalctl -u docker'],
  [NO_PACKAGE]: [
    'its package sources have no docker.io of version 20.10 or newer',
    INSTALL_YOURSELF,
  ],
  [APT_BUSY]: [
    `another program has kept apt busy for ${LOCK_WAIT_MINUTES} minutes`,
    'let the process named above finish, then repeat this command',
  ],
}

/**
 * Installs the distribution's Docker packages. Newer releases ship the client separately, and
 * engine access over ssh needs it; the engine runs git for a Git build context. An interrupted
 * installation is resumed by the next run. The shell reads the script from stdin, so `main` gets
 * /dev/null, or apt and dpkg would consume the rest as answers. Existing configuration files are kept
 * without prompting. apt's own option to wait covers only one of its three locks, and does not cover dpkg.
 */
const INSTALL_SCRIPT = String.raw`
when_unlocked() {
  give_up=$(($(date +%s) + ${LOCK_WAIT_MINUTES} * 60))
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
    if [ "$(date +%s)" -ge $give_up ]; then exit ${APT_BUSY}; fi
    sleep 2
  done 3>&1
  if [ -n "$errors" ]; then echo "$errors"; fi
}
install_packages() {
  . /etc/os-release
  case " $ID $ID_LIKE " in *' debian '*|*' ubuntu '*) ;; *) exit ${NOT_DEBIAN} ;; esac
  when_unlocked apt-get -q update || exit
  offered=$(LC_ALL=C apt-cache policy docker.io | sed -n 's/^ *Candidate: \([0-9]\)/\1/p')
  if ! dpkg --compare-versions "$offered" ge 20.10; then
    case $errors in *'Failed to fetch'*) exit 100 ;; *) exit ${NO_PACKAGE} ;; esac
  fi
  client=$(apt-cache search --names-only '^docker-cli$' | cut -d ' ' -f 1)
  when_unlocked dpkg --force-confdef --force-confold --configure -a
  when_unlocked apt-get -q -o DPkg::Options::=--force-confdef -o DPkg::Options::=--force-confold \
    install -y --no-install-recommends docker.io iptables ca-certificates git $client || exit
}
main() {
  if docker version >/dev/null 2>&1; then echo 'Docker is already installed'; exit 0; fi
  as_root=
  if [ "$(id -u)" != 0 ]; then as_root='sudo -n'; $as_root true || exit ${NOT_ROOT}; fi
  $as_root docker version >/dev/null 2>&1 || install_packages
  if [ "$(id -u)" != 0 ]; then $as_root usermod -aG docker "$(id -un)" || exit; fi
  tries=0
  until $as_root docker version >/dev/null 2>&1; do
    if [ $tries = 0 ]; then $as_root service docker start; fi
    tries=$((tries + 1))
    if [ $tries -gt 60 ]; then exit 82; fi
    sleep 0.5
  done
  echo 'Docker is installed'
}
main </dev/null
`

/** Installs and starts Docker on a host, from the packages of its distribution. */
export const installDocker = async (
  host: SshHost,
  progress: Progress,
  { err, signal }: Pick<OperationContext, 'err' | 'signal'>,
): Promise<void> => {
  const recentLines: string[] = []
  progress.update(`installing Docker on ${host.at}`)
  const onLine = (line: string): void => {
    recentLines.push(printable(line))
    if (recentLines.length > 10) recentLines.shift()
    if (progress.rewrites || line.startsWith(WAITING))
      progress.update(`installing Docker: ${printable(line)}`)
  }
  const code = await host.run(INSTALL_SCRIPT, onLine, signal)
  progress.done()
  if (code === 0) {
    err.line(`${host.at}: ${recentLines.at(-1)}`)
    return
  }
  if (code === APT_BUSY) err.line(`  ${recentLines.at(-1)}`)
  if (!(code in EXIT_CODES)) for (const line of recentLines) err.line(`  ${line}`)
  throw installError(host.at, code)
}

/** The error with which `installDocker` would end before it changes anything. */
export const findInstallObstacle = (machine: {
  at: string
  docker: string
  isDebian: boolean
  canBecomeRoot: boolean
}): CommandError | undefined => {
  // Where Docker runs, the user only joins its group.
  if (!machine.isDebian && machine.docker !== 'denied') return installError(machine.at, NOT_DEBIAN)
  return machine.canBecomeRoot ? undefined : installError(machine.at, NOT_ROOT)
}

const installError = (at: string, code: number): CommandError => {
  const [problem, hint] = EXIT_CODES[code] ?? [
    `apt exited with code ${code}`,
    'the last lines of its output are above; the next run continues where this one stopped',
  ]
  return new CommandError('failed', `install Docker on ${at}: ${problem}`, { hint })
}
