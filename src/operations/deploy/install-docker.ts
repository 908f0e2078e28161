import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'

const NOT_DEBIAN = 80
const NOT_ROOT = 81

/** The script's own exit codes. Any other comes from apt. */
const EXIT_CODES: Record<number, [what: string, hint: string]> = {
  [NOT_DEBIAN]: ['the host runs neither Debian nor Ubuntu', 'install Docker on it manually'],
  [NOT_ROOT]: [
    'this user needs a password to become root',
    'log in as root, or let the user become root without a password: echo "USER ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/USER',
  ],
  82: ['Docker is installed but does not start', 'see why on that host: journalctl -u docker'],
}

/**
 * Installs the distribution's Docker packages. Newer releases ship the client separately, and
 * engine access over ssh needs it. An interrupted installation is resumed by the next run. The
 * shell reads the script from stdin, so `main` gets /dev/null, or apt and dpkg would consume the
 * rest as answers. Existing configuration files are kept without prompting.
 */
const INSTALL_SCRIPT = `
main() {
  if docker version >/dev/null 2>&1; then echo 'Docker is already installed'; exit 0; fi
  . /etc/os-release
  case " $ID $ID_LIKE " in *' debian '*|*' ubuntu '*) ;; *) exit ${NOT_DEBIAN} ;; esac
  as_root=
  if [ "$(id -u)" != 0 ]; then as_root='sudo -n'; $as_root true || exit ${NOT_ROOT}; fi
  export DEBIAN_FRONTEND=noninteractive
  apt() {
    $as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=120 \\
      -o DPkg::Options::=--force-confdef -o DPkg::Options::=--force-confold "$@"
  }
  if ! $as_root docker version >/dev/null 2>&1; then
    $as_root dpkg --force-confdef --force-confold --configure -a
    apt update || exit
    client=$(apt-cache search --names-only '^docker-cli$')
    apt install -y --no-install-recommends docker.io iptables ca-certificates \${client:+docker-cli} || exit
  fi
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
    if (progress.rewrites) progress.update(`installing Docker: ${printable(line)}`)
  }
  const code = await host.run(INSTALL_SCRIPT, onLine, signal)
  progress.done()
  if (code === 0) {
    err.line(`${host.at}: ${recentLines.at(-1)}`)
    return
  }
  if (!(code in EXIT_CODES)) for (const line of recentLines) err.line(`  ${line}`)
  throw installError(host.at, code)
}

/** The error with which `installDocker` would end before it changes anything. */
export const findInstallObstacle = (machine: {
  at: string
  isDebian: boolean
  canBecomeRoot: boolean
}): CommandError | undefined => {
  if (!machine.isDebian) return installError(machine.at, NOT_DEBIAN)
  return machine.canBecomeRoot ? undefined : installError(machine.at, NOT_ROOT)
}

const installError = (at: string, code: number): CommandError => {
  const [problem, hint] = EXIT_CODES[code] ?? [
    `apt exited with code ${code}`,
    'the last lines of its output are above; the next run continues where this one stopped',
  ]
  return new CommandError('failed', `install Docker on ${at}: ${problem}`, { hint })
}
