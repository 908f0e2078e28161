import { execFile, spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DockerError } from '../errors.ts'
import { formatEngineAddress } from './address.ts'
import { exitArgs, loginArgs, probeArgs, type SshAddress, type SshOptions } from './ssh-args.ts'
import { toSshError } from './ssh-failure.ts'

/** An sshd gives people two minutes to type their password. */
const LOGIN_MS = 130_000
const PROBE_MS = 15_000
const EXIT_MS = 2_000
/** A unix socket's path has 108 bytes, of which ssh wants 17 for a name of its own. */
const MOST_PATH = 70

type Ended = { code: number | null; said: string }

/** Runs ssh up to its exit: one that went into the background keeps its stderr open. */
const ssh = (args: readonly string[], timeoutMs: number, signal?: AbortSignal): Promise<Ended> =>
  new Promise((resolve, reject) => {
    const stop = AbortSignal.any([AbortSignal.timeout(timeoutMs), ...(signal ? [signal] : [])])
    // It asks for passwords at the terminal itself, so it stays in our session.
    const child = spawn('ssh', args, { stdio: ['ignore', 'ignore', 'pipe'], signal: stop })
    let said = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      said += text
    })
    child.on('error', reject)
    child.on('exit', (code) => {
      setImmediate(() => {
        child.stderr.destroy()
        resolve({ code, said })
      })
    })
  })

const noSsh = (at: string, cause: unknown): DockerError => {
  const { code, name } = cause as NodeJS.ErrnoException
  if (code === 'ENOENT') {
    return new DockerError('unreachable', `reach ${at}: there is no ssh here`, {
      cause,
      facts: { hint: 'install it: apt-get install openssh-client' },
    })
  }
  const late = name === 'AbortError' || name === 'TimeoutError'
  return new DockerError(late ? 'timeout' : 'unreachable', `reach ${at}: ssh did not log in`, {
    cause,
  })
}

/** The host's key in the words of ssh-keygen: `ED25519 SHA256:...`. */
const fingerprintOf = async (to: SshAddress, options: SshOptions): Promise<string | undefined> => {
  const { said } = await ssh(probeArgs(to, options), PROBE_MS).catch(() => ({ said: '' }))
  const [, kind = '', print] = /Server host key: (\S+) (SHA256:\S+)/.exec(said) ?? []
  return print && `${kind.replace(/^ssh-/, '').toUpperCase()} ${print}`
}

const failure = async (to: SshAddress, options: SshOptions, { code, said }: Ended) => {
  const failed = toSshError({ ...to, at: formatEngineAddress(to) }, code, said)
  if (failed.facts['hostKey'] === undefined) return failed
  const print = await fingerprintOf(to, options)
  if (!print) return failed
  const { message, facts } = failed
  return new DockerError('denied', `${message}; it shows ${print}`, { facts })
}

export type SshLogin = {
  /** The socket at which other ssh programs share it. */
  control: string
  end(): Promise<void>
}

/** Logs in once, for all that follows; asks for a password or about a host key as ssh does. */
export const logIn = async (to: SshAddress, options: SshOptions): Promise<SshLogin> => {
  const at = formatEngineAddress(to)
  const base = tmpdir().length > MOST_PATH ? '/tmp' : tmpdir()
  const folder = await mkdtemp(join(base, 'serfnode-ssh-'))
  const control = join(folder, 's')
  const end = async (): Promise<void> => {
    await new Promise<void>((resolve) => {
      // What has ended by itself is no failure.
      execFile('ssh', exitArgs(to, control), { timeout: EXIT_MS }, () => resolve())
    })
    await rm(folder, { recursive: true, force: true })
  }
  try {
    const ended = await ssh(loginArgs(to, options, control), LOGIN_MS, options.signal)
    if (ended.code !== 0) throw await failure(to, options, ended)
    return { control, end }
  } catch (error) {
    await rm(folder, { recursive: true, force: true })
    if (options.signal?.aborted) throw options.signal.reason
    throw error instanceof DockerError ? error : noSsh(at, error)
  }
}
