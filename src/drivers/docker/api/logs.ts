import * as v from 'valibot'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { demux, type OutputChunk, readTtyOutput } from '../transport/demux.ts'
import { endOnAbort } from '../transport/end-on-abort.ts'
import { engineObject, parseResponse } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

export type ContainerLogsOptions = {
  /** Keep streaming until the container stops or `signal` aborts. */
  follow?: boolean
  /** The number of last lines. Default: all. */
  tail?: number
  /** Unix seconds, fractions allowed. */
  since?: number
  until?: number
  timestamps?: boolean
  signal?: AbortSignal
}

export type LogApi = {
  /** Ends on abort. A container with a TTY has one raw stream, reported as stdout. */
  logs(id: string, options?: ContainerLogsOptions): AsyncIterable<OutputChunk>
}

const TtyConfigSchema = engineObject({ Config: engineObject({ Tty: v.boolean() }) })

export const createLogApi = ({ json, open, timeoutMs }: EngineConnection): LogApi => {
  const read = async function* (
    id: string,
    { follow = false, tail, since, until, timestamps = false, signal }: ContainerLogsOptions,
  ): AsyncGenerator<OutputChunk, void, undefined> {
    const operation = `read logs of container ${id}`
    // Without a TTY the output is multiplexed. Only API 1.42 and later declare that in the response.
    const path = apiPath('containers', id, 'json')
    const container = timestamps
      ? undefined
      : parseResponse(operation, TtyConfigSchema, await json({ operation, path, signal }))
    const query = {
      stdout: true,
      stderr: true,
      follow,
      tail: tail ?? 'all',
      since: since?.toFixed(9),
      until: until?.toFixed(9),
      timestamps,
    }
    const opened = await open({
      operation,
      path: apiPath('containers', id, 'logs'),
      query,
      isLongLived: follow,
      signal,
    })
    const bytes = follow ? opened.bytes : withIdleTimeout(opened, timeoutMs)
    try {
      const { value: first } = await bytes.next()
      if (!first) return
      const all = async function* (): AsyncGenerator<Buffer> {
        yield first
        yield* bytes
      }
      // A timestamp begins with a digit, and a frame never does.
      const isTty = container?.Config.Tty ?? /^\d/.test(first.toString('latin1', 0, 1))
      yield* isTty ? readTtyOutput(all()) : demux(all(), operation)
    } finally {
      await bytes.return()
    }
  }

  return { logs: (id, options = {}) => endOnAbort(read(id, options), options.signal) }
}
