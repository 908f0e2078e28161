import { DockerError } from '../errors.ts'
import { malformedError } from './wire-errors.ts'

/** A piece of the output of a process in a container. */
export type OutputChunk = { stream: 'stdout' | 'stderr'; data: Buffer }

type Frame = { stream: string; remaining: number }

const NO_BYTES = Buffer.alloc(0)
const HEADER_BYTES = 8
const MAX_FRAME_BYTES = 16 << 20
const STREAMS = ['stdin', 'stdout', 'stderr', 'system error']

/**
 * Splits the engine's multiplexed output into its streams. Chunks may end anywhere.
 *
 *   [stream: 1 byte] [0 0 0] [length: 4 bytes, big endian] [length bytes]
 *
 * Partial frames are yielded as they arrive, and frames of one stream that arrive together as one piece:
 * a log has a frame for each line. Stream 3 carries an error of the engine itself.
 */
export async function* demux(
  bytes: AsyncIterable<Buffer>,
  operation: string,
): AsyncGenerator<OutputChunk, void, undefined> {
  let header: Buffer = NO_BYTES
  let frame: Frame | undefined
  const parts: Buffer[] = []
  let partsOf: OutputChunk['stream'] = 'stdout'
  const takeParts = (): OutputChunk => ({
    stream: partsOf,
    data: parts.length === 1 ? parts.pop()! : Buffer.concat(parts.splice(0)),
  })

  for await (const chunk of bytes) {
    for (let rest = chunk; rest.length > 0; ) {
      if (!frame) {
        const headerPart = rest.subarray(0, HEADER_BYTES - header.length)
        header = header.length > 0 ? Buffer.concat([header, headerPart]) : headerPart
        rest = rest.subarray(headerPart.length)
        if (header.length < HEADER_BYTES) break
        frame = readHeader(header)
        if (parts.length > 0 && frame?.stream !== partsOf) yield takeParts()
        if (!frame)
          throw malformedError(operation, 'the output is not multiplexed', header.toString('hex'))
        header = NO_BYTES
      }
      const data = rest.subarray(0, frame.remaining)
      rest = rest.subarray(data.length)
      frame.remaining -= data.length
      const { stream, remaining }: Frame = frame
      if (remaining === 0) frame = undefined
      if (data.length === 0) continue
      if (stream === 'system error')
        throw new DockerError('server', `${operation}: ${data.toString()}`)
      partsOf = stream === 'stderr' ? stream : 'stdout'
      parts.push(data)
    }
    if (parts.length > 0) yield takeParts()
  }
  if (frame || header.length > 0)
    throw malformedError(operation, 'the output ends in the middle of a frame', '')
}

const readHeader = (header: Buffer): Frame | undefined => {
  const stream = STREAMS[header.readUInt8(0)]
  const remaining = header.readUInt32BE(4)
  const isValid = stream && header.readUIntBE(1, 3) === 0 && remaining <= MAX_FRAME_BYTES
  return isValid ? { stream, remaining } : undefined
}

/** The output of a TTY is not multiplexed. */
export async function* readTtyOutput(
  bytes: AsyncIterable<Buffer>,
): AsyncGenerator<OutputChunk, void, undefined> {
  for await (const data of bytes) yield { stream: 'stdout', data }
}
