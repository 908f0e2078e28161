// Connects the caller's standard streams to a process in a container.

import type { Writable } from 'node:stream'
import type { OutputChunk } from '../../drivers/docker/client.ts'
import type { StreamingContext } from '../context.ts'

/** The pseudo-terminal of a process in a container. */
export type RemoteTerminal = {
  output: AsyncIterable<Uint8Array>
  /** Absent if the process gets no input. */
  input?: Writable | undefined
  resize(columns: number, rows: number): Promise<void>
}

/**
 * Connects the local terminal to the remote one until its output ends. With input it is in raw
 * mode, so each key is sent as it is pressed.
 */
export const connectTerminal = async (
  { output, input, resize }: RemoteTerminal,
  { stdin, out }: Pick<StreamingContext, 'stdin' | 'out'>,
): Promise<void> => {
  const syncSize = (): void => {
    resize(out.columns ?? 80, out.rows ?? 24).catch(() => {
      // The process has just exited.
    })
  }
  const ended = new AbortController()
  out.onResize(syncSize, ended.signal)
  if (input) stdin.setRawMode?.(true)
  try {
    syncSize()
    if (input) forwardStdin(stdin, input)
    for await (const data of output) await out.pass(data)
  } finally {
    if (input) stdin.setRawMode?.(false)
    ended.abort()
  }
}

/** Copies stdin to a process in the background, as fast as it reads, and then closes its input. */
export const forwardStdin = (stdin: StreamingContext['stdin'], input: Writable): void => {
  const copy = async (): Promise<void> => {
    for await (const bytes of stdin) {
      const error = await new Promise((resolve) => input.write(bytes, resolve))
      if (error) return
    }
  }
  const close = (): void => void input.end()
  // A read error counts as the end of stdin.
  copy().then(close, close)
}

/** Copies the output of a process without a terminal to stdout and stderr, until it ends. */
export const passOutput = async (
  output: AsyncIterable<OutputChunk>,
  { out, err }: Pick<StreamingContext, 'out' | 'err'>,
): Promise<void> => {
  for await (const { stream, data } of output) await (stream === 'stdout' ? out : err).pass(data)
}
