import { type Duplex, Readable } from 'node:stream'
import { pause } from '../../../lib/time.ts'
import { DockerError } from '../errors.ts'
import { type EngineConnection, type EngineStream, readAll } from '../transport/connection.ts'
import type { OutputChunk } from '../transport/demux.ts'
import { demux } from '../transport/demux.ts'
import { endOnAbort } from '../transport/end-on-abort.ts'
import { shaped } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

const OUTPUT_CAP = 8 << 20
const DEFAULT_MS = 30_000

export type ExecStreamOptions = {
  cmd: string[]
  /** `NAME=value`. */
  env?: string[]
  user?: string
  stdin?: Uint8Array | string | Readable
  /** Without `stdin`: keeps it open until we disconnect, so that `cmd` can notice that. */
  holdsStdin?: boolean
  signal?: AbortSignal
}

export type ExecOptions = ExecStreamOptions & {
  /** Of the whole run; default 30 s. */
  timeoutMs?: number
}

export type ExecStream = {
  /** Must be read: it holds the connection. */
  output: AsyncIterable<OutputChunk>
  /** Call it when `output` has ended. */
  exitCode(): Promise<number>
}

export type ExecTerminal = {
  output: AsyncIterable<Buffer>
  input: Duplex
  resize(columns: number, rows: number): Promise<void>
  exitCode(): Promise<number>
}

export type ExecApi = {
  /**
   * Runs `cmd` and gathers up to 8 MiB of output. A `timeout` or an abort ends the wait, not the
   * process: the engine has no call for that. `conflict` when the container is not running. A
   * command that cannot be run ends with 126 or 127, the engine's reason being its output.
   */
  exec(
    id: string,
    options: ExecOptions,
  ): Promise<{ exitCode: number; stdout: string; stderr: string }>
  /**
   * Runs `cmd` with a terminal of its own in the container, whose bytes go both ways as they are; `resize` tells it
   * the size of ours.
   */
  execTerminal(
    id: string,
    options: Pick<ExecStreamOptions, 'cmd' | 'env' | 'user' | 'signal'>,
  ): Promise<ExecTerminal>
  /** As exec, handing over output as it comes; without a deadline. Output ends on abort. */
  execStream(id: string, options: ExecStreamOptions): Promise<ExecStream>
}

export const createExecApi = (connection: EngineConnection): ExecApi => {
  const { json, timeoutMs } = connection

  const start = async (id: string, options: ExecStreamOptions, lasts: boolean) => {
    const { cmd, env, user, stdin, holdsStdin = false, signal } = options
    const deed = `run ${cmd[0]} in container ${id}`
    const body = {
      Cmd: cmd,
      Env: env,
      User: user,
      AttachStdin: stdin !== undefined || holdsStdin,
      AttachStdout: true,
      AttachStderr: true,
    }
    const path = apiPath('containers', id, 'exec')
    const created = await json({ deed, method: 'POST', path, json: body, signal })
    const { Id } = shaped<{ Id: string }>(deed, created, { Id: 'string' })
    const opened = await attach(connection, { deed, execId: Id, lasts }, options)
    return { opened, deed, exitCode: () => exitCodeOf(Id, deed) }
  }

  const exitCodeOf = async (execId: string, deed: string): Promise<number> => {
    // The output may end a moment before the engine has noted the end of the process.
    for (const until = performance.now() + timeoutMs; ; await pause(20)) {
      const answer = await json({ deed, path: apiPath('exec', execId, 'json') })
      const state = shaped<{ Running: boolean; ExitCode: number | null }>(deed, answer, {
        Running: 'boolean',
      })
      if (!state.Running && state.ExitCode !== null) return state.ExitCode
      if (performance.now() > until) {
        throw new DockerError('timeout', `${deed}: its output ended but it still runs`)
      }
    }
  }

  return {
    async exec(id, options) {
      const { opened, deed, exitCode } = await start(id, options, false)
      opened.deadline.within(options.timeoutMs ?? DEFAULT_MS)
      const parts = { stdout: [] as Buffer[], stderr: [] as Buffer[] }
      const taken = async function* () {
        for await (const { stream, data } of demux(opened.bytes, deed)) {
          parts[stream].push(data)
          yield data
        }
      }
      await readAll(taken(), deed, OUTPUT_CAP)
      const text = (chunks: Buffer[]) => Buffer.concat(chunks).toString('utf8')
      return { exitCode: await exitCode(), stdout: text(parts.stdout), stderr: text(parts.stderr) }
    },

    async execTerminal(id, { cmd, env, user, signal }) {
      const deed = `run ${cmd[0]} in container ${id}`
      const all = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true }
      const body = { Cmd: cmd, Env: env, User: user, ...all }
      const path = apiPath('containers', id, 'exec')
      const created = await json({ deed, method: 'POST', path, json: body, signal })
      const { Id } = shaped<{ Id: string }>(deed, created, { Id: 'string' })
      const start = { Detach: false, Tty: true }
      const { bytes, socket } = await connection.upgrade({
        deed,
        method: 'POST',
        path: apiPath('exec', Id, 'start'),
        json: start,
        lasts: true,
        signal,
      })
      if (!socket) throw new DockerError('malformed', `${deed}: cannot attach to its stdin`)
      return {
        output: endOnAbort(bytes, signal),
        input: socket,
        exitCode: () => exitCodeOf(Id, deed),
        resize: async (columns, rows) => {
          const query = { w: columns, h: rows }
          await json({ deed, method: 'POST', path: apiPath('exec', Id, 'resize'), query })
        },
      }
    },

    async execStream(id, options) {
      const { opened, deed, exitCode } = await start(id, options, true)
      return { output: endOnAbort(demux(opened.bytes, deed), options.signal), exitCode }
    },
  }
}

/** Standard input needs a connection in both directions, of which we close our side. */
const attach = async (
  { open, upgrade }: EngineConnection,
  { deed, execId, lasts }: { deed: string; execId: string; lasts: boolean },
  { stdin, holdsStdin, signal }: ExecStreamOptions,
): Promise<EngineStream> => {
  const path = apiPath('exec', execId, 'start')
  const call = { deed, method: 'POST' as const, path, json: { Detach: false }, lasts, signal }
  if (stdin === undefined && !holdsStdin) return open(call)
  const opened = await upgrade(call)
  if (!opened.socket) throw new DockerError('malformed', `${deed}: cannot attach to its stdin`)
  if (stdin instanceof Readable) stdin.on('close', () => opened.socket?.end()).pipe(opened.socket)
  else if (stdin !== undefined) opened.socket.end(stdin)
  return opened
}
