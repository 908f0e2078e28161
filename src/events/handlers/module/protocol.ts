/*
 * The protocol between the agent and a module's process: one JSON object per line, in both directions
 * of one pipe, with bytes as base64. `parse-module-message.ts` validates what a module sends.
 */

/** An event as it is sent to a module. */
export type WireEvent = {
  id: string
  time: string
  type: string
  name?: string
  ltime?: number
  payload?: string
  members?: readonly object[]
  subjects?: readonly object[]
}

export type ToModule =
  | { type: 'hello'; self: { id: string; name: string; role: string } }
  | { type: 'event'; seq: number; event: WireEvent }
  | { type: 'abort'; seq: number }
  | { type: 'ping' }
  | { type: 'item'; id: number; value: unknown }
  | { type: 'result'; id: number; value?: unknown; error?: string }

export type FromModule =
  | { type: 'ready'; keys: readonly string[] }
  | { type: 'broken'; message: string }
  | { type: 'pong' }
  | { type: 'done'; seq: number; answer?: string; error?: string }
  | { type: 'call'; id: number; method: string; args: readonly unknown[] }
  | { type: 'cancel'; id: number }

const NEWLINE = 0x0a

/** Splits bytes into lines. Returns false, and stops, at a line longer than `limit` bytes. */
export const createLineReader = (limit: number, onLine: (line: string) => void) => {
  let parts: Buffer[] = []
  let length = 0
  return (chunk: Buffer): boolean => {
    let from = 0
    for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, from)) {
      const part = chunk.subarray(from, at)
      if (length + part.length > limit) return false
      onLine(parts.length > 0 ? Buffer.concat([...parts, part]).toString() : part.toString())
      parts = []
      length = 0
      from = at + 1
    }
    const rest = chunk.subarray(from)
    if (rest.length > 0) parts.push(rest)
    length += rest.length
    return length <= limit
  }
}
