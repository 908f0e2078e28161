// The bridge's wire format, the same in both directions. Numbers are big endian.
//
//   [channel: 4 bytes] [type: 1 byte] [length: 4 bytes] [length bytes]
import { noAnswer } from '../api/node-error.ts'

export const FRAME = {
  /** Connects a new channel. Data may follow at once. A bridge to a port confirms it with the same type. */
  open: 1,
  data: 2,
  /** The receiver has passed on this many bytes, in decimal digits. */
  ack: 3,
  /** To the node: no more data follows. */
  end: 4,
  /** From the node, it has a reason if the channel could not connect. */
  close: 5,
} as const

export type Frame = { channel: number; type: number; data: Buffer }

export const MAX_FRAME_BYTES = 1 << 16
/** A sender pauses at this many unacknowledged bytes, so a slow reader stalls only its own channel. */
export const WINDOW_BYTES = 2 << 20
const HEADER_BYTES = 9

export const encodeFrame = ({ channel, type, data }: Frame): Buffer => {
  const header = Buffer.allocUnsafe(HEADER_BYTES)
  header.writeUInt32BE(channel, 0)
  header.writeUInt8(type, 4)
  header.writeUInt32BE(data.length, 5)
  return Buffer.concat([header, data])
}

/** Returns a function that takes bytes cut anywhere, and yields the frames that they complete. */
export const createFrameDecoder = () => {
  let rest = Buffer.alloc(0)
  return function* (chunk: Buffer): Generator<Frame> {
    rest = Buffer.concat([rest, chunk])
    while (rest.length >= HEADER_BYTES) {
      const length = rest.readUInt32BE(5)
      // An engine that cannot start a program writes the reason to its output.
      if (length > MAX_FRAME_BYTES)
        throw noAnswer('malformed', rest.toString('utf8', 0, 500).trim())
      const end = HEADER_BYTES + length
      if (rest.length < end) return
      yield {
        channel: rest.readUInt32BE(0),
        type: rest.readUInt8(4),
        data: rest.subarray(HEADER_BYTES, end),
      }
      rest = rest.subarray(end)
    }
  }
}
