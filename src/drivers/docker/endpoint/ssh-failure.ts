import { DockerError, type DockerErrorCode } from '../errors.ts'

type Failure = [words: RegExp, code: DockerErrorCode, what: string, hint: string]

const LOG_IN = 'log in there once by hand: ssh'

/** What ssh, the shell there and Docker's client there say, and what to do then. `TO` is the login. */
const FAILURES: Failure[] = [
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
  ],
  [
    /host key verification failed|no \S+ host key is known/i,
    'denied',
    'its host key is not known here',
    `compare the fingerprint with that of the host, then ${LOG_IN} TO`,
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

export type SshTarget = { at: string; host: string; user?: string; port?: number }

/** The last line that ssh or the other side said, without its warnings. */
const lastLine = (said: string): string =>
  said
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^(warning:|@)/i.test(line))
    .at(-1) ?? ''

/** What came of a login or of a connection over it, in words that lead on. */
export const toSshError = (
  { at, host, user, port }: SshTarget,
  code: number | null,
  said: string,
): DockerError => {
  const words = lastLine(said)
  const to = `${port ? `-p ${port} ` : ''}${user ? `${user}@` : ''}${host}`
  const facts = { said, exitCode: code }
  const found = FAILURES.find(([pattern]) => pattern.test(said))
  if (!found) {
    const end = words || `ssh exited with code ${code}`
    return new DockerError('unreachable', `reach ${at}: ${end}`, { facts })
  }
  const [, kind, what, next] = found
  const hostKey = /host key/.test(what) && (/not known/.test(what) ? 'unknown' : 'changed')
  const hint = next
    .replace('TO', to)
    .replace('HOST', host)
    .replace('USER', user ?? 'USER')
  return new DockerError(kind, `reach ${at}: ${what} (${words})`, {
    facts: { ...facts, hint, ...(hostKey && { hostKey }) },
  })
}
