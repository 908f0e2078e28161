import { execFile, spawn } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { makeSocketFolder } from '../../../lib/socket-folder.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { DockerError } from '../errors.ts'
import { formatEngineAddress } from './address.ts'
import { exitArgs, loginArgs, probeArgs, type SshAddress, type SshOptions } from './ssh-args.ts'
import { toSshError } from './ssh-failure.ts'

/** sshd gives a user two minutes to type the password. */
const LOGIN_TIMEOUT_MS = 130_000
const PROBE_TIMEOUT_MS = 15_000
const EXIT_TIMEOUT_MS = 2_000

type SshExit = { code: number | null; stderr: string }

/** Waits for `exit` and not `close`: an ssh that went into the background keeps its stderr open. */
const runSsh = (
  args: readonly string[],
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<SshExit> =>
  new Promise((resolve, reject) => {
    const stop = deadlineSignal(timeoutMs, signal)
    // Not detached, because ssh prompts for passwords on the terminal.
    const child = spawn('ssh', args, { stdio: ['ignore', 'ignore', 'pipe'], signal: stop })
    let stderr = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text
    })
    child.on('error', reject)
    child.on('exit', (code) => {
      setImmediate(() => {
        child.stderr.destroy()
        resolve({ code, stderr })
      })
    })
  })

const toSpawnError = (at: string, cause: unknown): DockerError => {
  const { code, name } = cause as NodeJS.ErrnoException
  if (code === 'ENOENT') {
    return new DockerError('unreachable', `reach ${at}: ssh is not installed here`, {
      cause,
      facts: { hint: 'install it: apt-get install openssh-client' },
    })
  }
  const isTimeout = name === 'AbortError' || name === 'TimeoutError'
  return new DockerError(isTimeout ? 'timeout' : 'unreachable', `reach ${at}: ssh did not log in`, {
    cause,
  })
}

/** The host's key fingerprint as ssh-keygen prints it: `ED25519 SHA256:...`. */
const readFingerprint = async (
  address: SshAddress,
  options: SshOptions,
): Promise<string | undefined> => {
  const { stderr } = await runSsh(probeArgs(address, options), PROBE_TIMEOUT_MS).catch(() => ({
    stderr: '',
  }))
  const [, kind = '', fingerprint] = /Server host key: (\S+) (SHA256:\S+)/.exec(stderr) ?? []
  return fingerprint && `${kind.replace(/^ssh-/, '').toUpperCase()} ${fingerprint}`
}

const toLoginError = async (
  address: SshAddress,
  options: SshOptions,
  { code, stderr }: SshExit,
) => {
  const error = toSshError({ ...address, at: formatEngineAddress(address) }, code, stderr)
  if (error.facts['hostKey'] === undefined) return error
  const fingerprint = await readFingerprint(address, options)
  if (!fingerprint) return error
  const { message, facts } = error
  return new DockerError('denied', `${message}; it shows ${fingerprint}`, { facts })
}

type SshLogin = {
  /** The control socket through which other ssh processes share the connection. */
  control: string
  end(): Promise<void>
}

/** Opens the master connection. ssh may prompt for a password or about the host key. */
export const logIn = async (address: SshAddress, options: SshOptions): Promise<SshLogin> => {
  const at = formatEngineAddress(address)
  const folder = await makeSocketFolder()
  const control = join(folder, 's')
  const end = async (): Promise<void> => {
    await new Promise<void>((resolve) => {
      // An error only means that the master has already exited.
      execFile('ssh', exitArgs(address, control), { timeout: EXIT_TIMEOUT_MS }, () => resolve())
    })
    await rm(folder, { recursive: true, force: true })
  }
  try {
    const exit = await runSsh(
      loginArgs(address, options, control),
      LOGIN_TIMEOUT_MS,
      options.signal,
    )
    if (exit.code !== 0) throw await toLoginError(address, options, exit)
    return { control, end }
  } catch (error) {
    await rm(folder, { recursive: true, force: true })
    if (options.signal?.aborted) throw options.signal.reason
    throw error instanceof DockerError ? error : toSpawnError(at, error)
  }
}
