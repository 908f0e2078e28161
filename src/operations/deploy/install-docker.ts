import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { CommandError } from '../../lib/command-error.ts'
import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'

const NOT_DEBIAN = 80
const NOT_ROOT = 81
const NO_START = 82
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
  [NO_START]: [
    'Docker is installed but does not start',
    'see why on that host: journalctl -u docker',
  ],
  [NO_PACKAGE]: [
    'its package sources have no docker.io of version 20.10 or newer',
    INSTALL_YOURSELF,
  ],
  [APT_BUSY]: [
    `another program has kept apt busy for ${LOCK_WAIT_MINUTES} minutes`,
    'let the process named above finish, then repeat this command',
  ],
}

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
    if (progress.rewrites || line.startsWith(WAITING)) progress.update(`installing Docker: ${line}`)
  }
  const values = {
    NOT_DEBIAN,
    NOT_ROOT,
    NO_START,
    NO_PACKAGE,
    APT_BUSY,
    LOCK_WAIT_MINUTES,
    WAITING,
  }
  const script = withVariables(embedScript('./install-docker.sh', import.meta.url), values)
  const code = await host.run(script, onLine, signal)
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
