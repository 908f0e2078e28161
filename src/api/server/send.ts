import type { ServerResponse } from 'node:http'
import type { RouteResponse } from './route.ts'

const SECURITY_HEADERS = {
  'x-content-type-options': 'nosniff',
  'cross-origin-resource-policy': 'same-origin',
} as const

const SLICE_BYTES = 64 * 1024

/**
 * Sends a response. Whatever the kernel does not accept stays in memory, so a stalled client is
 * disconnected and at most one chunk of a stream is buffered for it. Resolves when everything is
 * sent or the client has disconnected.
 */
export const sendResponse = async (
  response: ServerResponse,
  { status = 200, type, headers, body = '' }: RouteResponse,
  { withoutBody, stalledMs }: { withoutBody: boolean; stalledMs: number },
): Promise<void> => {
  const isStream = typeof body === 'object' && Symbol.asyncIterator in body
  const length = isStream || status === 204 || status === 304 ? undefined : Buffer.byteLength(body)
  response.writeHead(status, {
    ...SECURITY_HEADERS,
    'cache-control': 'no-store',
    ...(type !== undefined && { 'content-type': type }),
    ...(length !== undefined && { 'content-length': length }),
    ...headers,
  })
  if (withoutBody) {
    response.end()
    if (isStream) await body[Symbol.asyncIterator]().return?.()
    return waitForEvent(response, 'finish', stalledMs)
  }
  if (!isStream) {
    const bytes = typeof body === 'string' ? Buffer.from(body) : body
    // Write in slices, so that a slow client is not mistaken for a stalled one.
    let offset = 0
    for (; bytes.length - offset > SLICE_BYTES; offset += SLICE_BYTES) {
      if (!response.write(bytes.subarray(offset, offset + SLICE_BYTES))) {
        await waitForEvent(response, 'drain', stalledMs)
      }
      if (response.destroyed) return
    }
    response.end(bytes.subarray(offset))
    return waitForEvent(response, 'finish', stalledMs)
  }
  // The first chunk may take a while, so confirm the request right away.
  response.flushHeaders()
  for await (const chunk of body) {
    if (response.destroyed) return
    if (!response.write(chunk)) await waitForEvent(response, 'drain', stalledMs)
  }
  if (response.destroyed) return
  response.end()
  return waitForEvent(response, 'finish', stalledMs)
}

/** Without a reason, each abort would create an exception with a stack trace. */
const CLOSED = new DOMException('This operation was aborted', 'AbortError')

/** Aborts when the response is complete, or its client is gone. */
export const closeSignal = (response: ServerResponse): AbortSignal => {
  const closed = new AbortController()
  const abort = (): void => closed.abort(CLOSED)
  // A client that resets its connection is not a server error.
  response.on('close', abort).on('error', abort)
  if (response.destroyed) abort()
  return closed.signal
}

/** Waits for the event or for the connection to close. Destroys it after `stalledMs`. */
const waitForEvent = (
  response: ServerResponse,
  event: 'finish' | 'drain',
  stalledMs: number,
): Promise<void> =>
  new Promise((resolve) => {
    if (response.destroyed || (event === 'finish' && response.writableFinished)) return resolve()
    const timer = setTimeout(() => response.destroy(), stalledMs)
    const done = () => {
      clearTimeout(timer)
      response.off(event, done)
      response.off('close', done)
      resolve()
    }
    response.on(event, done)
    response.on('close', done)
  })
