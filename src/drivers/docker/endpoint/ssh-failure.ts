import { DockerError, type DockerErrorCode, isDockerError } from '../errors.ts'

type KnownFailure = [
  pattern: RegExp,
  code: DockerErrorCode,
  summary: string,
  hint: string,
  hostKey?: 'changed' | 'unknown',
]

/** Known errors of ssh, the remote shell and the remote Docker CLI. In a hint, `TO` is the ssh destination. */
const KNOWN_FAILURES: KnownFailure[] = [
  [
    /could not resolve hostname/i,
    'unreachable',
    'no host of that name is known',
    'correct the name, or give the address',
  ],
  [
    /REMOTE HOST IDENTIFICATION HAS CHANGED/,
    'denied',
    'its host key has changed',
    'this may be a man-in-the-middle attack. If the host was reinstalled: ssh-keygen -R HOST',
    'changed',
  ],
  [
    /host key verification failed|no \S+ host key is known/i,
    'denied',
    'its host key is not known here',
    'compare the fingerprint with that of the host, then log in once manually: ssh TO',
    'unknown',
  ],
  [
    /bad permissions|permissions .* are too open/i,
    'denied',
    'ssh refuses a private key that others can read',
    'chmod 600 the key',
  ],
  [
    /permission denied \(|too many authentication failures/i,
    'denied',
    'it refused the login',
    'is it the right user and key? Try: ssh TO. A password is asked for on a terminal only',
  ],
  [
    /permission denied while trying to connect|dial unix .*permission denied/i,
    'denied',
    'that user may not use Docker there',
    'log in as root, or on that host: usermod -aG docker USER',
  ],
  [
    /cannot connect to the docker daemon|dial unix .*(refused|no such file)/i,
    'unreachable',
    'no Docker engine runs there',
    'start it on that host: systemctl start docker',
  ],
  [
    /docker: (command )?not found|command not found: docker|docker: no such file/i,
    'unreachable',
    'there is no docker command',
    'install Docker there: serfnode deploy --docker --ip HOST',
  ],
  [
    /timed out|connection refused|no route|unreachable|reset by peer|closed by/i,
    'unreachable',
    'it does not answer',
    'is it on, is its address right, and does a firewall let ssh through?',
  ],
]

type SshTarget = { at: string; host: string; user?: string; port?: number }

/** The last line of stderr that is not a warning. */
const lastLine = (stderr: string): string =>
  stderr
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^(warning:|@)/i.test(line))
    .at(-1) ?? ''

/** Converts a failed login, or a failed connection over it, to an error with a hint. */
export const toSshError = (
  { at, host, user, port }: SshTarget,
  code: number | null,
  stderr: string,
): DockerError => {
  const lastMessage = lastLine(stderr)
  const destination = `${port ? `-p ${port} ` : ''}${user ? `${user}@` : ''}${host}`
  const facts = { stderr, exitCode: code }
  const failure = KNOWN_FAILURES.find(([pattern]) => pattern.test(stderr))
  if (!failure) {
    const reason = lastMessage || `ssh exited with code ${code}`
    return new DockerError('unreachable', `reach ${at}: ${reason}`, { facts })
  }
  const [, errorCode, summary, hintTemplate, hostKey] = failure
  const hint = hintTemplate
    .replace('TO', destination)
    .replace('HOST', host)
    .replace('USER', user ?? 'USER')
  return new DockerError(errorCode, `reach ${at}: ${summary} (${lastMessage})`, {
    facts: { ...facts, hint, ...(hostKey && { hostKey }) },
  })
}

/** Whether ssh itself caused the error, and not the remote command: it then exits with 255. */
export const isSshFailure = (error: unknown): boolean =>
  (isDockerError(error) && error.facts['exitCode'] === 255) ||
  (error instanceof Error && isSshFailure(error.cause))
