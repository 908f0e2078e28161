// The wire format of the query `ports`, which transfers a member's ports in chunks when they do
// not fit into its tags. The ports are range-encoded: see port-ranges.ts.

import * as v from 'valibot'
import { parseJsonAs } from '../../lib/json-schemas.ts'
import { digestPorts } from './more-ports.ts'
import type { Ports } from './node-info.ts'
import { advertisablePorts, encodeRanges, MAX_PORTS_BYTES } from './port-ranges.ts'

const OffsetSchema = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(MAX_PORTS_BYTES))
const ChunkRequestSchema = v.object({ digest: v.string(), from: OffsetSchema })
const ChunkSchema = v.object({ code: v.string(), next: v.exactOptional(OffsetSchema) })

/** Requests the encoded ports that have this digest, starting at the character `from`. */
type PortChunkRequest = v.InferOutput<typeof ChunkRequestSchema>

/** A piece of the encoded ports. `next` is the offset of the next chunk, and absent in the last. */
type PortChunk = v.InferOutput<typeof ChunkSchema>

/** Serf's limit for an answer, which includes the member name. */
const MAX_ANSWER_BYTES = 1024
const CHUNK_LENGTH = 820
/** Binds other versions too. Tiny chunks from a hostile member would cause thousands of queries. */
const MIN_CHUNK_LENGTH = 512

export const encodeChunkRequest = (request: PortChunkRequest): string => JSON.stringify(request)

/** Returns undefined if the parsed JSON payload is not a chunk request. */
export const parseChunkRequest = (payload: unknown): PortChunkRequest | undefined => {
  const result = v.safeParse(ChunkRequestSchema, payload)
  return result.success ? result.output : undefined
}

/**
 * Answers a chunk request. Returns undefined if the ports no longer have the requested digest: the
 * requester will soon see the new tags and ask again.
 */
export const encodePortChunk = (
  { digest, from }: PortChunkRequest,
  ports: Ports,
): string | undefined => {
  const advertised = advertisablePorts(ports)
  if (digestPorts(advertised) !== digest) return undefined
  const code = encodeRanges(advertised)
  const next = from + CHUNK_LENGTH
  const chunk: PortChunk = { code: code.slice(from, next), ...(next < code.length ? { next } : {}) }
  return JSON.stringify(chunk)
}

/** Parses an untrusted answer. Returns undefined unless it continues at the offset `from`. */
export const parsePortChunk = (answer: Uint8Array, from: number): PortChunk | undefined => {
  if (answer.length > MAX_ANSWER_BYTES) return undefined
  const chunk = parseJsonAs(ChunkSchema, Buffer.from(answer).toString())
  if (!chunk) return undefined
  const { code, next } = chunk
  if (next === undefined) return { code }
  return code.length >= MIN_CHUNK_LENGTH && next === from + code.length ? { code, next } : undefined
}
