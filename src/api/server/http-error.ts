import { SerfnodeError } from '../../lib/errors.ts'

/** The status and title for each error code of the HTTP layer. */
export const HTTP_ERRORS = {
  query: [400, 'Invalid query string'],
  json: [400, 'Invalid body'],
  payload: [400, 'Invalid payload'],
  unauthorized: [401, 'Token required'],
  forbidden: [403, 'Forbidden'],
  origin: [403, 'Cross-origin request'],
  'no-route': [404, 'Not found'],
  'not-found': [404, 'Not found'],
  method: [405, 'Method not allowed'],
  ambiguous: [409, 'Ambiguous name'],
  'body-time': [408, 'Request timeout'],
  'body-size': [413, 'Body too large'],
  'url-size': [414, 'URL too long'],
  'media-type': [415, 'Unsupported media type'],
  host: [421, 'Unknown host'],
  'not-known': [503, 'Members not known yet'],
  busy: [503, 'Too busy'],
} as const satisfies Record<string, readonly [number, string]>

/** A rejected request. `facts.headers` are added to the response. */
export class HttpError extends SerfnodeError<keyof typeof HTTP_ERRORS> {}
