import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { printable } from '../output/printable.ts'
import type { Progress } from '../output/progress.ts'

/** Exit codes of the script, beyond those of apt. */
const ENDS: Record<number, [what: string, hint: string]> = {
  80: ['the host runs neither Debian nor Ubuntu', 'install Docker on it by hand'],
  81: [
    'this user needs a password to become root',
    'log in as root, or let the user become root without a password: echo "USER ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/USER',
  ],
  82: ['Docker is installed but does not start', 'see why on that host: journalctl -u docker'],
}

/**
 * The distribution's own packages. Its client is a package of its own in newer ones, and ssh needs it.
 * What was cut short is taken up by the next run. The shell reads this from its input, where apt and dpkg
 * would take the rest of it for answers; files of settings that are there already are kept, unasked.
 */
export const INSTALL_SCRIPT = `
main() {
  if docker version >/dev/null 2>&1; then echo 'Docker is installed already'; exit 0; fi
  . /etc/os-release
  case " $ID $ID_LIKE " in *' debian '*|*' ubuntu '*) ;; *) exit 80 ;; esac
  as_root=
  if [ "$(id -u)" != 0 ]; then as_root='sudo -n'; $as_root true || exit 81; fi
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
  { err, signal }: Pick<CommandContext, 'err' | 'signal'>,
): Promise<void> => {
  const last: string[] = []
  progress.update(`installing Docker on ${host.at}`)
  const onLine = (line: string): void => {
    last.push(printable(line))
    if (last.length > 10) last.shift()
    if (progress.rewrites) progress.update(printable(line))
  }
  const code = await host.run(INSTALL_SCRIPT, onLine, signal)
  progress.done()
  if (code === 0) {
    err.line(`${host.at}: ${last.at(-1)}`)
    return
  }
  const [what, hint] = ENDS[code] ?? [
    `apt exited with code ${code}`,
    'the last lines of its output are above; the next run continues where this one stopped',
  ]
  if (!(code in ENDS)) for (const line of last) err.line(`  ${line}`)
  throw new CliError('failed', `install Docker on ${host.at}: ${what}`, { hint })
}
