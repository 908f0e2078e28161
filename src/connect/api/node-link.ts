// The seam between the client of the API and the ways to reach a node.
import { type RequestOptions, request } from 'node:http'

export type LinkRequest = {
  method?: 'POST' | undefined
  body?: object | undefined
  accept?: string
  /** Also ends the response. */
  signal: AbortSignal
}

export type LinkResponse = { status: number; body: AsyncIterable<Buffer> }

/** Sends one request to the HTTP API of a node, and never repeats it. */
export type NodeLink = (path: string, request: LinkRequest) => Promise<LinkResponse>

/** Each request has a connection of its own, so none finds one that a restarted agent has closed. */
export const createHttpLink =
  (createConnection: RequestOptions['createConnection']): NodeLink =>
  (path, { method, body, accept, signal }) =>
    new Promise((resolve, reject) => {
      const headers = {
        host: 'localhost',
        ...(accept && { accept }),
        ...(body && { 'content-type': 'application/json' }),
      }
      request({ createConnection, method, path, headers, signal })
        .on('response', (response) => resolve({ status: response.statusCode ?? 0, body: response }))
        .on('error', reject)
        .end(body && JSON.stringify(body))
    })

/** A read-only link to the node with this name or member id, through the node of `link`. */
export const forwardTo =
  (link: NodeLink, node: string): NodeLink =>
  (path, request) =>
    link(path.replace('/v1', `/v1/nodes/${encodeURIComponent(node)}`), request)
