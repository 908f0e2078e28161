import { type Duplex, Readable } from 'node:stream'
import * as v from 'valibot'
import { pollUntil } from '../../../lib/time.ts'
import { DockerError } from '../errors.ts'
import { type EngineConnection, type EngineStream, readAll } from '../transport/connection.ts'
import { demux, type OutputChunk } from '../transport/demux.ts'
import { endOnAbort } from '../transport/end-on-abort.ts'
import { CreatedSchema, engineObject, parseResponse } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

const MAX_OUTPUT_BYTES = 8 << 20
const DEFAULT_TIMEOUT_MS = 30_000

const ExecStateSchema = engineObject({
  Running: v.boolean(),
  ExitCode: v.nullish(v.number(), null),
})

export type ExecProcess = {
  cmd: string[]
  /** `NAME=value`. */
  env?: string[]
  user?: string | undefined
  workingDir?: string | undefined
  privileged?: boolean | undefined
  signal?: AbortSignal
}

export type ExecStreamOptions = ExecProcess & {
  stdin?: Uint8Array | string | Readable
  /** Without `stdin`: keeps stdin open until we disconnect, so that `cmd` can detect the disconnect. */
  holdsStdin?: boolean
  /** Is awaited before the process starts. */
  onCreated?: (execId: string) => Promise<void>
}

export type ExecOptions = ExecStreamOptions & {
  /** For the whole run. Default: 30 s. */
  timeoutMs?: number
}

export type ExecStream = {
  /** Must be consumed, or the connection stays open. */
  output: AsyncIterable<OutputChunk>
  /** Call after `output` has ended. */
  exitCode(): Promise<number>
}

type ExecTerminal = {
  output: AsyncIterable<Buffer>
  input: Duplex
  resize(columns: number, rows: number): Promise<void>
  exitCode(): Promise<number>
}

export type ExecApi = {
  /**
   * Runs `cmd` and collects up to 8 MiB of output. A timeout or abort ends the wait but not the
   * process, because the engine has no call for that. Rejects with `conflict` if the container is not
   * running. A command that cannot be run exits with 126 or 127, with the engine's reason as output.
   */
  exec(
    id: string,
    options: ExecOptions,
  ): Promise<{ exitCode: number; stdout: string; stderr: string }>
  /** Runs `cmd` with a pseudo-terminal and passes raw bytes both ways. */
  execTerminal(id: string, options: ExecProcess): Promise<ExecTerminal>
  /** Starts `cmd` and leaves it running. Its output is discarded. */
  execDetached(id: string, options: ExecProcess): Promise<void>
  /** Like `exec`, but streams the output and has no deadline. The output ends on abort. */
  execStream(id: string, options: ExecStreamOptions): Promise<ExecStream>
  /** `ExitCode` is null until the process has exited. */
  inspectExec(execId: string): Promise<{ Running: boolean; ExitCode: number | null }>
}

export const createExecApi = (connection: EngineConnection): ExecApi => {
  const { json, timeoutMs } = connection

  const create = async (id: string, process: ExecProcess, streams: Record<string, boolean>) => {
    const { cmd, env, user, workingDir, privileged, signal } = process
    const operation = `run ${cmd[0]} in container ${id}`
    const body = {
      Cmd: cmd,
      Env: env,
      User: user,
      WorkingDir: workingDir,
      Privileged: privileged,
      ...streams,
    }
    const path = apiPath('containers', id, 'exec')
    const created = await json({ operation, method: 'POST', path, json: body, signal })
    return { operation, Id: parseResponse(operation, CreatedSchema, created).Id }
  }

  const start = async (id: string, options: ExecStreamOptions, isLongLived: boolean) => {
    const { stdin, holdsStdin = false } = options
    const { operation, Id } = await create(id, options, {
      AttachStdin: stdin !== undefined || holdsStdin,
      AttachStdout: true,
      AttachStderr: true,
    })
    await options.onCreated?.(Id)
    const opened = await attach(connection, { operation, execId: Id, isLongLived }, options)
    return { opened, operation, exitCode: () => waitForExitCode(Id, operation) }
  }

  const inspect = async (execId: string, operation: string) => {
    const response = await json({ operation, path: apiPath('exec', execId, 'json') })
    return parseResponse(operation, ExecStateSchema, response)
  }

  const waitForExitCode = async (execId: string, operation: string): Promise<number> => {
    const findExit = async () => {
      const { Running, ExitCode } = await inspect(execId, operation)
      return !Running && ExitCode !== null && { code: ExitCode }
    }
    // The output may end just before the engine records the exit of the process.
    const exit = await pollUntil(findExit, { timeoutMs, intervalMs: 20 })
    if (exit) return exit.code
    throw new DockerError('timeout', `${operation}: its output ended but it is still running`)
  }

  return {
    async exec(id, options) {
      const { opened, operation, exitCode } = await start(id, options, false)
      opened.deadline.reset(options.timeoutMs ?? DEFAULT_TIMEOUT_MS)
      const parts = { stdout: [] as Buffer[], stderr: [] as Buffer[] }
      const collectOutput = async function* () {
        for await (const { stream, data } of demux(opened.bytes, operation)) {
          parts[stream].push(data)
          yield data
        }
      }
      await readAll(collectOutput(), operation, MAX_OUTPUT_BYTES)
      const text = (chunks: Buffer[]) => Buffer.concat(chunks).toString('utf8')
      return { exitCode: await exitCode(), stdout: text(parts.stdout), stderr: text(parts.stderr) }
    },

    async execDetached(id, options) {
      const { operation, Id } = await create(id, options, {})
      const path = apiPath('exec', Id, 'start')
      const call = { operation, path, json: { Detach: true }, signal: options.signal }
      await json({ ...call, method: 'POST', timeoutMs: connection.writeTimeoutMs })
    },

    async execTerminal(id, options) {
      const { signal } = options
      const attachAll = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true }
      const { operation, Id } = await create(id, options, attachAll)
      const start = { Detach: false, Tty: true }
      const { bytes, socket } = await connection.upgrade({
        operation,
        method: 'POST',
        path: apiPath('exec', Id, 'start'),
        json: start,
        isLongLived: true,
        signal,
      })
      if (!socket) throw new DockerError('malformed', `${operation}: cannot attach to its stdin`)
      return {
        output: endOnAbort(bytes, signal),
        input: socket,
        exitCode: () => waitForExitCode(Id, operation),
        resize: async (columns, rows) => {
          const query = { w: columns, h: rows }
          await json({ operation, method: 'POST', path: apiPath('exec', Id, 'resize'), query })
        },
      }
    },

    inspectExec: (execId) => inspect(execId, `inspect exec ${execId}`),

    async execStream(id, options) {
      const { opened, operation, exitCode } = await start(id, options, true)
      return { output: endOnAbort(demux(opened.bytes, operation), options.signal), exitCode }
    },
  }
}

/** Stdin needs an upgraded, bidirectional connection, which we half-close at the end of the input. */
const attach = async (
  { open, upgrade }: EngineConnection,
  { operation, execId, isLongLived }: { operation: string; execId: string; isLongLived: boolean },
  { stdin, holdsStdin, signal }: ExecStreamOptions,
): Promise<EngineStream> => {
  const path = apiPath('exec', execId, 'start')
  const call = {
    operation,
    method: 'POST' as const,
    path,
    json: { Detach: false },
    isLongLived,
    signal,
  }
  if (stdin === undefined && !holdsStdin) return open(call)
  const opened = await upgrade(call)
  if (!opened.socket) throw new DockerError('malformed', `${operation}: cannot attach to its stdin`)
  if (stdin instanceof Readable) stdin.on('close', () => opened.socket?.end()).pipe(opened.socket)
  else if (stdin !== undefined) opened.socket.end(stdin)
  return opened
}
