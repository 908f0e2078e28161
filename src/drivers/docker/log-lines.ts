import type { OutputChunk } from './transport/demux.ts'

/** One line of a container's log. */
export type ContainerLogLine = {
  stream: 'stdout' | 'stderr'
  /** When the engine received the line, in RFC 3339 with nanoseconds; empty if unknown. */
  time: string
  text: string
}

/** Longer lines are split, so that an endless line cannot exhaust memory. */
const MAX_LINE_LENGTH = 65_536

/** Splits log output with `timestamps` into lines. Chunks may end anywhere. */
export const createLineSplitter = () => {
  const rest = { stdout: '', stderr: '' }
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() }
  /** The timestamp of a line whose first part has already been returned. */
  const splitLineTime: { stdout?: string | undefined; stderr?: string | undefined } = {}
  const parse = (stream: ContainerLogLine['stream'], line: string): ContainerLogLine => {
    const space = line.indexOf(' ')
    const time = space > 0 ? line.slice(0, space) : line
    const inheritedTime = splitLineTime[stream] ?? ''
    splitLineTime[stream] = undefined
    return /^\d{4}-\d\d-\d\dT[\d:.]+Z?/.test(time)
      ? { stream, time, text: space > 0 ? line.slice(space + 1) : '' }
      : { stream, time: inheritedTime, text: line }
  }
  return {
    push(stream: ContainerLogLine['stream'], data: Uint8Array): ContainerLogLine[] {
      const lines = (rest[stream] + decoders[stream].decode(data, { stream: true })).split('\n')
      rest[stream] = lines.pop() ?? ''
      const parsed = lines.map((line) => parse(stream, line.replace(/\r$/, '')))
      if (rest[stream].length > MAX_LINE_LENGTH) {
        const part = parse(stream, rest[stream])
        splitLineTime[stream] = part.time
        rest[stream] = ''
        parsed.push(part)
      }
      return parsed
    },
    /** Returns any last line that has no newline. */
    end: (): ContainerLogLine[] =>
      (['stdout', 'stderr'] as const)
        .filter((stream) => rest[stream] !== '')
        .map((stream) => parse(stream, rest[stream])),
  }
}

/** The lines of a container's output as they arrive, including an unterminated last one. */
export async function* logLineBatches(
  chunks: AsyncIterable<OutputChunk>,
): AsyncGenerator<ContainerLogLine[], void, undefined> {
  const splitter = createLineSplitter()
  for await (const { stream, data } of chunks) yield splitter.push(stream, data)
  yield splitter.end()
}

export async function* logLines(
  chunks: AsyncIterable<OutputChunk>,
): AsyncGenerator<ContainerLogLine, void, undefined> {
  for await (const lines of logLineBatches(chunks)) yield* lines
}
