import { dirname, join } from 'node:path'
import { type ProcessResult, tryRun } from '../../../scripts/setup/run.ts'
import { enterHostArgs } from './engine.ts'
import { LabError } from './errors.ts'
import { initPid } from './processes.ts'
import { hostEnv, orThrow } from './programs.ts'
import { readAddress } from './state.ts'

export type HostExecOptions = {
  input?: string
  /** The program is killed after this time. Defaults to five minutes. */
  timeoutMs?: number
}

/** A Docker host of the lab, as root sees it when logged in there. */
export type LabHost = {
  /** `h1`; also its hostname. */
  name: string
  /** Where other hosts reach it. */
  address: string
  isOn(): Promise<boolean>
  /** The pid of its init process on this machine. Throws if the host is off. */
  pid(): Promise<number>
  /** Runs a program and returns its result, for tests that inspect failures. */
  tryExec(line: readonly string[], options?: HostExecOptions): Promise<ProcessResult>
  /** Runs a program and returns its trimmed output. */
  exec(line: readonly string[], options?: HostExecOptions): Promise<string>
  /** Runs the docker command against the host's engine. */
  docker(...args: string[]): Promise<string>
  /** Runs the CLI as on a host that has only Docker: through the image's `/alias`. */
  serfnode(...args: string[]): Promise<string>
  /**
   * Writes a file. It is private to the host if it is under /srv, which survives a power loss, or under /run,
   * which does not.
   */
  write(path: string, text: string): Promise<void>
}

const KILL_AFTER_S = 2
/** Extra time for nsenter itself. */
const SLACK_MS = 5_000

const SERFNODE = `
alias=$(docker run --rm "$SERFNODE_IMAGE" /alias)
eval "$alias"
serfnode "$@"`

/** `image` is the one that `serfnode` runs. */
export const createHost = (name: string, labFolder: string, image: string): LabHost => {
  const folder = join(labFolder, name)

  const pid = async (): Promise<number> => {
    const initProcess = await initPid(folder)
    if (initProcess === undefined) throw new LabError('host_down', `host ${name} is off`)
    return initProcess
  }

  const tryExec: LabHost['tryExec'] = async (line, { input, timeoutMs = 300_000 } = {}) => {
    // The timeout runs on the host: killing nsenter would leave the program running.
    const limited = ['timeout', `--kill-after=${KILL_AFTER_S}`, `${timeoutMs / 1000}`, ...line]
    const result = await tryRun('nsenter', [...enterHostArgs(await pid()), ...limited], {
      env: { ...hostEnv(), SERFNODE_IMAGE: image },
      timeoutMs: timeoutMs + KILL_AFTER_S * 1000 + SLACK_MS,
      ...(input === undefined ? {} : { input }),
    })
    return { ...result, timedOut: result.timedOut || result.code === 124 || result.code === 137 }
  }

  const exec: LabHost['exec'] = async (line, options) =>
    orThrow(`${name}: ${line.join(' ')}`, await tryExec(line, options)).trim()

  return {
    name,
    get address() {
      return readAddress(labFolder, name)
    },
    isOn: async () => (await initPid(folder)) !== undefined,
    pid,
    tryExec,
    exec,
    docker: (...args) => exec(['docker', ...args]),
    serfnode: (...args) => exec(['sh', '-ec', SERFNODE, 'serfnode', ...args]),
    write: async (path, text) => {
      await exec(['mkdir', '-p', dirname(path)])
      await exec(['sh', '-c', 'cat >"$1"', 'sh', path], { input: text })
    },
  }
}
