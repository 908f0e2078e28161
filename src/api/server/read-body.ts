import type { IncomingMessage } from 'node:http'
import { HttpError } from './http-error.ts'
import { JSON_TYPE } from './route.ts'

const DEFAULT_MAX_BYTES = 64 * 1024

/**
 * Reads a JSON body of up to `maxBytes`. Throws HttpError. `onLarge` is called before more than the
 * default limit is buffered, and may throw to reject the request.
 */
export const readJson = async (
  request: IncomingMessage,
  maxBytes = DEFAULT_MAX_BYTES,
  onLarge = () => {},
): Promise<unknown> => {
  const type = request.headers['content-type'] ?? ''
  // A web page can send other content types without a CORS preflight.
  if (!/^application\/json\s*(;|$)/i.test(type)) {
    throw new HttpError('media-type', `the Content-Type must be ${JSON_TYPE}`)
  }
  const text = (await readBytes(request, maxBytes, onLarge)).toString('utf8')
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new HttpError('json', `the body is not JSON: ${(error as Error).message.slice(0, 200)}`)
  }
}

export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0

const tooLargeError = (maxBytes: number): HttpError =>
  new HttpError('body-size', `the body is larger than ${maxBytes} bytes`)

/** Like `readJson`, for a body of any type. */
export const readBytes = async (
  request: IncomingMessage,
  maxBytes: number,
  onLarge = () => {},
): Promise<Buffer> => {
  if (Number(request.headers['content-length'] ?? 0) > maxBytes) throw tooLargeError(maxBytes)
  const chunks: Buffer[] = []
  let size = 0
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      if (
        size <= DEFAULT_MAX_BYTES &&
        size + chunk.length > DEFAULT_MAX_BYTES &&
        maxBytes > DEFAULT_MAX_BYTES
      )
        onLarge()
      size += chunk.length
      if (size > maxBytes) throw tooLargeError(maxBytes)
      chunks.push(chunk)
    }
  } catch (error) {
    if (error instanceof HttpError) throw error
    // The client disconnected or was too slow, which is not a server error.
    throw new HttpError('body-time', 'the body did not arrive completely', { cause: error })
  }
  return Buffer.concat(chunks)
}
