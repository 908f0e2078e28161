import { dirname, join } from 'node:path'
import { type ProcessResult, tryRun } from '../../../scripts/setup/run.ts'
import { enterHostArgs } from './engine.ts'
import { LabError } from './errors.ts'
import { initPid } from './processes.ts'
import { hostEnv, orThrow } from './programs.ts'
import { readAddress } from './state.ts'

export type HostExecOptions = {
  input?: string
  /** A minute unless told; then the program is killed. */
  timeoutMs?: number
}

/** A Docker host of the lab, as somebody who is logged in there as root sees it. */
export type LabHost = {
  /** `h1`; also its hostname. */
  name: string
  /** Where other hosts reach it. */
  address: string
  isOn(): Promise<boolean>
  /** The number of its PID 1 on this machine; throws when it is off. */
  pid(): Promise<number>
  /** Runs a program and tells how it ended, for tests that look at failures. */
  tryExec(line: readonly string[], options?: HostExecOptions): Promise<ProcessResult>
  /** Runs a program and gives what it printed, trimmed. */
  exec(line: readonly string[], options?: HostExecOptions): Promise<string>
  /** Docker's client, with the host's own engine. */
  docker(...args: string[]): Promise<string>
  /** The command of a host that has only Docker: the image's `/alias`. */
  serfnode(...args: string[]): Promise<string>
  /**
   * A file on the host. No other host has it when it is below /srv, which outlives a power cut, or
   * below /run, which does not.
   */
  write(path: string, text: string): Promise<void>
}

const KILL_AFTER_S = 2
/** For nsenter itself, beyond what the program gets. */
const SLACK_MS = 5_000

const SERFNODE = `
alias=$(docker run --rm "$SERFNODE_IMAGE" /alias)
eval "$alias"
serfnode "$@"`

/** `image`: what `serfnode` runs. */
export const createHost = (name: string, labFolder: string, image: string): LabHost => {
  const folder = join(labFolder, name)

  const pid = async (): Promise<number> => {
    const found = await initPid(folder)
    if (found === undefined) throw new LabError('host_down', `host ${name} is off`)
    return found
  }

  const tryExec: LabHost['tryExec'] = async (line, { input, timeoutMs = 300_000 } = {}) => {
    // Killed on the host: to end nsenter would leave the program behind.
    const limited = ['timeout', `--kill-after=${KILL_AFTER_S}`, `${timeoutMs / 1000}`, ...line]
    const ran = await tryRun('nsenter', [...enterHostArgs(await pid()), ...limited], {
      env: { ...hostEnv(), SERFNODE_IMAGE: image },
      timeoutMs: timeoutMs + KILL_AFTER_S * 1000 + SLACK_MS,
      ...(input === undefined ? {} : { input }),
    })
    return { ...ran, timedOut: ran.timedOut || ran.code === 124 || ran.code === 137 }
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
