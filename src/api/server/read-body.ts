import type { IncomingMessage } from 'node:http'
import { HttpError } from './http-error.ts'
import { JSON_TYPE } from './route.ts'

export const BODY_LIMIT = 64 * 1024

/**
 * The JSON body of a request, of `limit` bytes at most; throws HttpError. `onLarge` is called before
 * more than the usual is held, and may throw.
 */
export const readJson = async (
  request: IncomingMessage,
  limit = BODY_LIMIT,
  onLarge = () => {},
): Promise<unknown> => {
  const type = request.headers['content-type'] ?? ''
  // A web page may send other types without asking first.
  if (!/^application\/json\s*(;|$)/i.test(type)) {
    throw new HttpError('media-type', `the body must be ${JSON_TYPE}: give Content-Type`)
  }
  const text = await readText(request, limit, onLarge)
  try {
    return JSON.parse(text)
  } catch (error) {
    throw new HttpError('json', `the body is not JSON: ${(error as Error).message.slice(0, 200)}`)
  }
}

/** Whether a body comes with the request. */
export const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0

const tooLarge = (limit: number): HttpError =>
  new HttpError('body-size', `the body may have ${limit} bytes at most`)

const readText = async (
  request: IncomingMessage,
  limit: number,
  onLarge: () => void,
): Promise<string> => {
  if (Number(request.headers['content-length'] ?? 0) > limit) throw tooLarge(limit)
  const chunks: Buffer[] = []
  let size = 0
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      if (size <= BODY_LIMIT && size + chunk.length > BODY_LIMIT && limit > BODY_LIMIT) onLarge()
      size += chunk.length
      if (size > limit) throw tooLarge(limit)
      chunks.push(chunk)
    }
  } catch (error) {
    if (error instanceof HttpError) throw error
    // Its caller is gone or was too slow: no failure of ours.
    throw new HttpError('body-time', 'the body did not come', { cause: error })
  }
  return Buffer.concat(chunks).toString('utf8')
}
