import type { Readable } from 'node:stream'

/** The start and the end of a stream's output, and its total size. */
type CapturedOutput = { head: Buffer; tail: Buffer; bytes: number }

/**
 * Drains a stream, keeping its first `headBytes` and the last `tailBytes` of the rest. `onFlood` is
 * called once when the total exceeds `floodBytes`.
 */
export const capture = (
  stream: Readable,
  {
    headBytes,
    tailBytes = 0,
    floodBytes,
    onFlood,
  }: { headBytes: number; tailBytes?: number; floodBytes: number; onFlood: () => void },
) => {
  const head: Buffer[] = []
  let tail = Buffer.alloc(0)
  let bytes = 0
  let headLength = 0
  stream.on('data', (chunk: Buffer) => {
    const before = bytes
    bytes += chunk.length
    if (before <= floodBytes && bytes > floodBytes) onFlood()
    const forHead = chunk.subarray(0, headBytes - headLength)
    if (forHead.length > 0) {
      headLength += forHead.length
      // Copy it, because the chunk may be a view of a 64 KB buffer.
      head.push(Buffer.from(forHead))
    }
    const rest = chunk.subarray(forHead.length)
    if (tailBytes === 0 || rest.length === 0) return
    tail = Buffer.concat([tail, rest.subarray(-tailBytes)])
    tail = Buffer.from(tail.subarray(-tailBytes))
  })
  // A broken pipe just ends the output.
  stream.on('error', () => {})
  return (): CapturedOutput => ({ head: Buffer.concat(head), tail, bytes })
}

/** The longest prefix of `text` within `limit` bytes that does not split a character. */
export const truncateUtf8 = (text: Uint8Array, limit: number): Uint8Array => {
  if (text.length <= limit) return text
  let end = Math.max(0, limit)
  while (end > 0 && ((text[end] ?? 0) & 0xc0) === 0x80) end--
  return text.subarray(0, end)
}

const ERROR_LINE = /^(FATAL ERROR|(\w+\.)*\w*(Error|Exception)\b)/

/** A summary for a message: the last line that names an error, or else the last non-empty lines. */
export const summarizeOutput = ({ head, tail }: CapturedOutput, limit = 400): string => {
  const text = Buffer.concat([head, tail]).toString('utf8')
  const lines = text.split('\n').flatMap((line) => line.trim() || [])
  const errorLine = lines.findLast((line) => ERROR_LINE.test(line))
  return errorLine?.slice(0, limit) ?? lines.slice(-4).join(' | ').slice(-limit)
}
