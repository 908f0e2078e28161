import { spawn } from 'node:child_process'
import type { Duplex } from 'node:stream'
import { formatEngineAddress } from './address.ts'
import { createHttpAgent } from './agent.ts'
import type { EngineEndpoint } from './endpoint.ts'
import { ProgramSocket } from './program-socket.ts'
import { commandArgs, dialStdio, type SshAddress, type SshOptions } from './ssh-args.ts'
import { toSshError } from './ssh-failure.ts'
import { logIn } from './ssh-login.ts'
import { runScript } from './ssh-script.ts'

export type { SshOptions } from './ssh-args.ts'

/** An sshd lets ten sessions share a login; the others are for streams. */
const MOST_AT_ONCE = 5

/** A host that one is logged in to. */
export type SshHost = {
  at: string
  /**
   * Its engine, over Docker's client on that host. Each connection is a program here and one there, so
   * they are used again.
   */
  endpoint: EngineEndpoint
  /** Runs a script by the shell there, each line of its output as it comes; its exit code. */
  run(script: string, onLine: (line: string) => void, signal?: AbortSignal): Promise<number>
  close(): Promise<void>
}

/** Logs in to a host, once for all that follows. */
export const connectSshHost = async (to: SshAddress, options: SshOptions): Promise<SshHost> => {
  const at = formatEngineAddress(to)
  const { control, end } = await logIn(to, options)
  // In a session of its own: Ctrl-C ends a command, and not the connection under it.
  const start = (command: readonly string[]) =>
    spawn('ssh', commandArgs(to, options, control, command), { stdio: 'pipe', detached: true })
  const open = (): Duplex =>
    new ProgramSocket(start(dialStdio(to)), (code, said) => toSshError({ ...to, at }, code, said))
  const pool = createHttpAgent(open, { keepAlive: true, maxSockets: MOST_AT_ONCE })
  const close = async (): Promise<void> => {
    pool.destroy()
    await end()
  }
  return {
    at,
    endpoint: { at, opening: { agent: pool }, lasting: { agent: createHttpAgent(open) }, close },
    run: (script, onLine, signal) => runScript(start(['sh', '-s']), script, { onLine, signal }),
    close,
  }
}

export const sshEndpoint = async (to: SshAddress, options: SshOptions): Promise<EngineEndpoint> =>
  (await connectSshHost(to, options)).endpoint
