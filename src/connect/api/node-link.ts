import type { Member } from '../../api/client/api-types.ts'

export type LinkRequest = {
  /** The member that the request is for. If absent, the one at the other end of the link. */
  target?: Member | undefined
  method?: 'POST'
  body?: object
  signal: AbortSignal
}

/** The HTTP API of a node. `path` is what follows `/v1`. */
export type NodeLink = (
  path: string,
  request: LinkRequest,
) => Promise<{ status: number; body: AsyncIterable<Buffer> }>
