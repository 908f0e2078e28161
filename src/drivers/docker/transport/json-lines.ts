import { malformedError } from './wire-errors.ts'

const MAX_LINE_BYTES = 4 << 20

/**
 * Parses one JSON object per line from chunks that may end anywhere. A complete last line needs no
 * newline. A truncated or invalid line throws `malformed`.
 */
export async function* jsonLines(
  bytes: AsyncIterable<Buffer>,
  operation: string,
): AsyncGenerator<Record<string, unknown>, void, undefined> {
  const parse = (line: string): Record<string, unknown> => {
    try {
      const value = JSON.parse(line)
      if (typeof value === 'object' && value !== null) return value
    } catch (error) {
      throw malformedError(operation, 'a line is truncated or not JSON', line, error)
    }
    throw malformedError(operation, 'a line is not a JSON object', line)
  }

  // Split as bytes: a chunk may end inside a character, but a newline byte never occurs inside one.
  let parts: Buffer[] = []
  let size = 0
  for await (const chunk of bytes) {
    let start = 0
    for (let newline = chunk.indexOf(10); newline >= 0; newline = chunk.indexOf(10, start)) {
      const line = Buffer.concat([...parts, chunk.subarray(start, newline)]).toString('utf8')
      parts = []
      size = 0
      start = newline + 1
      if (line.trim() !== '') yield parse(line)
    }
    if (start === chunk.length) continue
    parts.push(chunk.subarray(start))
    size += chunk.length - start
    if (size > MAX_LINE_BYTES)
      throw malformedError(operation, `a line is longer than ${MAX_LINE_BYTES} bytes`, '')
  }
  const rest = Buffer.concat(parts).toString('utf8')
  if (rest.trim() !== '') yield parse(rest)
}
