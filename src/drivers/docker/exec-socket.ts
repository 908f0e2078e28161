import { Duplex, PassThrough, Readable } from 'node:stream'
import type { ExecApi, ExecStreamOptions } from './api/exec.ts'

/** The stdin and stdout of a command in a container as one socket. Any stderr output fails it. */
export const execSocket = async (
  docker: Pick<ExecApi, 'execStream'>,
  id: string,
  options: Pick<ExecStreamOptions, 'cmd' | 'signal'>,
  explain = (stderr: string): string => stderr,
): Promise<Duplex> => {
  const input = new PassThrough()
  const { output } = await docker.execStream(id, { ...options, stdin: input })
  const bytes = async function* () {
    for await (const { stream, data } of output) {
      if (stream === 'stderr') throw new Error(explain(data.toString()))
      yield data
    }
  }
  return Duplex.from({ writable: input, readable: Readable.from(bytes(), { objectMode: false }) })
}
