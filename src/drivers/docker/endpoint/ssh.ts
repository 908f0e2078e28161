import { spawn } from 'node:child_process'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { DockerError } from '../errors.ts'
import { formatEngineAddress } from './address.ts'
import { createHttpAgent, VirtualSocket } from './agent.ts'
import type { EngineEndpoint } from './endpoint.ts'
import { ProgramSocket } from './program-socket.ts'
import { commandArgs, dialStdio, type SshAddress, type SshOptions } from './ssh-args.ts'
import { toSshError } from './ssh-failure.ts'
import { logIn } from './ssh-login.ts'
import { runScript } from './ssh-script.ts'

export type { SshOptions } from './ssh-args.ts'

/** sshd allows ten sessions per connection. The other five are left for streams. */
const MAX_POOLED_SESSIONS = 5

/** A session takes round trips and two processes to start, so a command starts these together. */
export const EARLY_SESSIONS = 4
/** Nothing would notice that the engine has closed an unused one. */
const EARLY_SESSION_MS = 5_000

/** A host with an open ssh login. */
export type SshHost = {
  at: string
  /**
   * The host's engine, reached through its Docker CLI. Each connection is a local and a remote
   * process, so connections are pooled.
   */
  endpoint: EngineEndpoint
  /** Runs a script in the remote shell, streams its output by line, and resolves to its exit code. */
  run(script: string, onLine: (line: string) => void, signal?: AbortSignal): Promise<number>
  /** Aborts when the login has ended. Calls to the engine then fail at once, instead of logging in again. */
  watch(): AbortSignal
  close(): Promise<void>
}

const failingSocket = (error: Error): Duplex =>
  new VirtualSocket({ read: () => {}, write: (_chunk, _encoding, done) => done(error) })

/** Logs in once; all later commands share the connection. */
export const connectSshHost = async (
  address: SshAddress,
  options: SshOptions,
  earlySessions = 0,
): Promise<SshHost> => {
  const at = formatEngineAddress(address)
  const { control, end } = await logIn(address, options)
  // Detached, so that Ctrl-C interrupts a command but not the connection under it.
  const start = (command: readonly string[]) =>
    spawn('ssh', commandArgs(address, options, control, command), { stdio: 'pipe', detached: true })
  const dial = (): Duplex =>
    new ProgramSocket(start(dialStdio(address)), (code, stderr) =>
      toSshError({ ...address, at }, code, stderr),
    )
  // An early session that fails is replaced by one that reports the failure.
  const early = Array.from({ length: earlySessions }, () => dial().on('error', () => {}))
  const dropEarly = (): void => {
    for (const session of early.splice(0)) session.destroy()
  }
  setTimeout(dropEarly, EARLY_SESSION_MS).unref()
  const ended = new AbortController()
  // The master keeps a client of its socket until it exits, and that takes none of sshd's sessions.
  const watch = (): AbortSignal => {
    const onEnd = () =>
      ended.abort(
        new DockerError('unreachable', `reach ${at}: the connection is lost`, {
          facts: { hint: 'repeat the command' },
        }),
      )
    connect(control).on('error', onEnd).on('close', onEnd).resume().unref()
    return ended.signal
  }
  const open = (): Duplex => {
    if (ended.signal.aborted) return failingSocket(ended.signal.reason)
    const session = early.shift() ?? dial()
    return session.destroyed ? open() : session
  }
  const pool = createHttpAgent(open, { keepAlive: true, maxSockets: MAX_POOLED_SESSIONS })
  const close = async (): Promise<void> => {
    dropEarly()
    pool.destroy()
    await end()
  }
  return {
    at,
    endpoint: {
      at,
      target: { agent: pool },
      streamTarget: { agent: createHttpAgent(open) },
      close,
    },
    run: (script, onLine, signal) => runScript(start(['sh', '-s']), script, { onLine, signal }),
    watch,
    close,
  }
}

export const sshEndpoint = async (
  address: SshAddress,
  options: SshOptions,
): Promise<EngineEndpoint> => (await connectSshHost(address, options, EARLY_SESSIONS)).endpoint
