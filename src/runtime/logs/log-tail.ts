import { hasCause } from '../../drivers/docker/causes.ts'
import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { describeError } from '../../lib/errors.ts'
import { deadlineSignal } from '../../lib/time.ts'
import type { PreviousLog, PreviousLogQuery } from '../../spec/task/previous-log.ts'
import type { RuntimeDocker } from '../docker.ts'

const MAX_LINES = 2_000
const MAX_BYTES = 256 * 1024
const MAX_LINE_LENGTH = 8_000
const READ_TIMEOUT_MS = 10_000

export type LogTail = Pick<PreviousLog, 'lines' | 'truncated' | 'problem'>

/** The end of a container's log. Never rejects: it keeps the lines before a `problem`. */
export const readLogTail = async (
  docker: Pick<RuntimeDocker, 'logs'>,
  id: string,
  onLine?: () => void,
): Promise<LogTail> => {
  const tail = createTailBuffer()
  const signal = deadlineSignal(READ_TIMEOUT_MS)
  try {
    // The additional line shows whether there are more.
    const chunks = docker.logs(id, { tail: MAX_LINES + 1, timestamps: true, signal })
    for await (const line of logLines(chunks)) {
      onLine?.()
      tail.push(line)
    }
    signal.throwIfAborted()
    return tail.result()
  } catch (error) {
    const problem = hasCause(error, 'logs-unreadable')
      ? 'its logging driver keeps no log to read'
      : describeError(error).replaceAll(id, id.slice(0, 12)).slice(0, 300)
    return { ...tail.result(), problem }
  }
}

/** Holds the lines as JSON: that is their size on disk, and a slice would keep a huge line in memory. */
const createTailBuffer = () => {
  const encoded: string[] = []
  let bytes = 0
  let truncated = false
  return {
    push({ time, stream, text }: ContainerLogLine): void {
      const kept = text.length > MAX_LINE_LENGTH ? `${text.slice(0, MAX_LINE_LENGTH)}…` : text
      const line = JSON.stringify({ time, stream, text: kept })
      encoded.push(line)
      bytes += Buffer.byteLength(line)
      while (encoded.length > MAX_LINES || bytes > MAX_BYTES) {
        bytes -= Buffer.byteLength(encoded.shift() ?? '')
        truncated = true
      }
    },
    result: (): LogTail => ({
      lines: encoded.map((line) => JSON.parse(line)),
      ...(truncated && { truncated }),
    }),
  }
}

/** It stays `truncated` only if the range reaches back beyond the first line. */
export const selectLines = (
  { lines: all, truncated, ...log }: PreviousLog,
  { tail = Infinity, since = 0, until = Infinity }: PreviousLogQuery,
): PreviousLog => {
  const secondsOf = (line?: ContainerLogLine): number => Date.parse(line?.time ?? '') / 1000
  const inRange = all.filter((line) => !(secondsOf(line) < since || secondsOf(line) > until))
  const lacksLines = truncated && inRange.length < tail && !(secondsOf(all[0]) < since)
  return {
    ...log,
    ...(lacksLines && { truncated }),
    lines: inRange.slice(Math.max(0, inRange.length - tail)),
  }
}
