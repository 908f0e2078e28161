import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import type { OutputChunk } from '../transport/demux.ts'
import { demux, readTtyOutput } from '../transport/demux.ts'
import { endOnAbort } from '../transport/end-on-abort.ts'
import { shaped } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

export type ContainerLogsOptions = {
  /** Go on with what comes, until the container stops or `signal` aborts. */
  follow?: boolean
  /** Last lines; absent: all. */
  tail?: number
  /** Unix seconds, fractions allowed. */
  since?: number
  timestamps?: boolean
  signal?: AbortSignal
}

export type LogApi = {
  /** Ends on abort. With a TTY there is one raw stream, called stdout. */
  logs(id: string, options?: ContainerLogsOptions): AsyncIterable<OutputChunk>
}

export const createLogApi = ({ json, open, timeoutMs }: EngineConnection): LogApi => {
  const read = async function* (
    id: string,
    { follow = false, tail, since, timestamps = false, signal }: ContainerLogsOptions,
  ): AsyncGenerator<OutputChunk, void, undefined> {
    const deed = `read logs of container ${id}`
    // Without a TTY the answer has frames; only API 1.42 and later declare that in it.
    const answer = await json({ deed, path: apiPath('containers', id, 'json'), signal })
    const { Config } = shaped<{ Config: { Tty: boolean } }>(deed, answer, {
      'Config.Tty': 'boolean',
    })
    const query = {
      stdout: true,
      stderr: true,
      follow,
      tail: tail ?? 'all',
      since: since?.toFixed(9),
      timestamps,
    }
    const opened = await open({
      deed,
      path: apiPath('containers', id, 'logs'),
      query,
      lasts: follow,
      signal,
    })
    const bytes = follow ? opened.bytes : withIdleTimeout(opened, timeoutMs)
    yield* Config.Tty ? readTtyOutput(bytes) : demux(bytes, deed)
  }

  return { logs: (id, options = {}) => endOnAbort(read(id, options), options.signal) }
}
