import { createHash } from 'node:crypto'

/** Eight hex digits of the hash of an event's or query's name and payload. */
export const contentHash = (name: string, payload: Uint8Array): string =>
  createHash('sha256').update(name).update('\0').update(payload).digest('hex').slice(0, 8)

/** The same on every node, since Serf gossips an event with its Lamport time, name and payload. */
export const eventId = (ltime: number, hash: string): string => `${ltime}-${hash}`
