import type { QueryRecord, QueryRequest } from '../../drivers/serf/client.ts'

/** The part of the Serf client that sends queries. */
export type SerfQuerier = {
  query(request: QueryRequest, signal?: AbortSignal): AsyncIterable<QueryRecord>
}

/**
 * Queries one member and returns its first answer. Returns undefined if the answer is empty, if none
 * arrives within Serf's query timeout (which grows with the cluster), or if the signal aborts.
 */
export const queryMember = async (
  serf: SerfQuerier,
  { id, name, payload }: { id: string; name: string; payload: string },
  signal: AbortSignal,
): Promise<Uint8Array | undefined> => {
  const request = { name, payload: Buffer.from(payload), filterNodes: [id] }
  for await (const record of serf.query(request, signal)) {
    if (record.type !== 'response' || record.from !== id) continue
    return record.payload.length > 0 ? record.payload : undefined
  }
  return undefined
}
