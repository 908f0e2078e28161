import type { OutputChunk } from '../../drivers/docker/transport/demux.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import type { HookKind } from '../../spec/service/hooks.ts'

const MAX_LINES = 10
const MAX_LINE_LENGTH = 300
const MAX_TAIL_LENGTH = 8_192

/** `failed`: it exited with an error, or the engine refused it. `timeout`: it took too long. */
export class HookError extends SerfnodeError<'failed' | 'timeout'> {
  /** The end of the hook's output. */
  readonly lines: readonly string[]

  constructor(code: HookError['code'], message: string, lines: readonly string[] = []) {
    super(code, message)
    this.lines = lines
  }
}

/** How a hook has ended. */
export type HookResult = { exitCode: number; lines: readonly string[] }

/** Names a hook without its command, which may contain a secret. */
export const hookName = (kind: HookKind, index: number): string => `${kind}[${index}]`

export const assertHookSucceeded = (name: string, { exitCode, lines }: HookResult): void => {
  if (exitCode !== 0) throw new HookError('failed', `${name} exited with code ${exitCode}`, lines)
}

/** Consumes output of any length, and resolves to its last lines. */
export const readOutputTail = async (output: AsyncIterable<OutputChunk>): Promise<string[]> => {
  const decoder = new TextDecoder()
  let tail = ''
  for await (const { data } of output) {
    tail = (tail + decoder.decode(data, { stream: true })).slice(-MAX_TAIL_LENGTH)
  }
  const lines = tail.split(/[\r\n]+/).filter((line) => line.trim() !== '')
  return lines.slice(-MAX_LINES).map((line) => line.slice(0, MAX_LINE_LENGTH))
}
