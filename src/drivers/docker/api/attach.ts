import type { Duplex } from 'node:stream'
import * as v from 'valibot'
import { DockerError } from '../errors.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { demux, type OutputChunk } from '../transport/demux.ts'
import { jsonLines } from '../transport/json-lines.ts'
import { engineObject, parseResponse } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

const WaitResultSchema = engineObject({ StatusCode: v.number() })

export type ContainerAttachment = {
  /** Must be consumed. With a pseudo-terminal, everything is `stdout`. */
  output: AsyncIterable<OutputChunk>
  /** Ending it closes the container's stdin, if the container has `StdinOnce`. */
  input: Duplex
}

export type AttachApi = {
  /** Attach before the start, so that no output is missed. `tty` must match the container's. */
  attachContainer(
    id: string,
    options: { stdin: boolean; tty: boolean; signal: AbortSignal },
  ): Promise<ContainerAttachment>
  resizeContainer(id: string, columns: number, rows: number): Promise<void>
  /** Resolves once the engine is watching. `exitCode` resolves when `condition` is met. */
  watchExit(
    id: string,
    options: { condition: 'not-running' | 'next-exit' | 'removed'; signal: AbortSignal },
  ): Promise<{ exitCode(): Promise<number> }>
}

export const createAttachApi = ({ json, open, upgrade }: EngineConnection): AttachApi => ({
  async attachContainer(id, { stdin, tty, signal }) {
    const operation = `attach to container ${id}`
    const { bytes, socket } = await upgrade({
      operation,
      method: 'POST',
      path: apiPath('containers', id, 'attach'),
      query: { stream: true, stdin, stdout: true, stderr: true },
      isLongLived: true,
      signal,
    })
    if (!socket) throw new DockerError('malformed', `${operation}: the engine did not upgrade`)
    return { output: tty ? asStdout(bytes) : demux(bytes, operation), input: socket }
  },

  async resizeContainer(id, columns, rows) {
    const path = apiPath('containers', id, 'resize')
    const query = { w: columns, h: rows }
    await json({ operation: `resize container ${id}`, method: 'POST', path, query })
  },

  async watchExit(id, { condition, signal }) {
    const operation = `wait for container ${id}`
    const path = apiPath('containers', id, 'wait')
    const query = { condition }
    const call = { operation, method: 'POST' as const, path, query, isLongLived: true, signal }
    const { bytes } = await open(call)
    return {
      exitCode: async () => {
        for await (const line of jsonLines(bytes, operation))
          return parseResponse(operation, WaitResultSchema, line).StatusCode
        throw new DockerError('closed', `${operation}: the engine ended the stream`)
      },
    }
  },
})

async function* asStdout(bytes: AsyncIterable<Buffer>): AsyncGenerator<OutputChunk> {
  for await (const data of bytes) yield { stream: 'stdout', data }
}
