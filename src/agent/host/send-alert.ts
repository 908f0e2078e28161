import { once } from 'node:events'
import { type IncomingMessage, request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { unescape as decodePercents } from 'node:querystring'
import { deadlineSignal } from '../../lib/time.ts'
import { VERSION } from '../../lib/version.ts'
import type { AlertRequest } from '../../policies/alerts/format-alert.ts'

const REASONS: Readonly<Record<string, string>> = {
  ABORT_ERR: 'it did not answer in time',
  ECONNREFUSED: 'it refused the connection',
  ENOTFOUND: 'its name does not resolve',
  EAI_AGAIN: 'no DNS server answered',
}

/**
 * Posts the request, or without one sends a GET. Resolves to undefined, or to why it has failed. That
 * quotes neither the error nor the response, since both may repeat the URL.
 */
export const sendAlert = async (
  url: string,
  request: AlertRequest | undefined,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<string | undefined> => {
  try {
    const { target, auth } = splitCredentials(url)
    const outgoing = (/^https/i.test(url) ? requestHttps : requestHttp)(target, {
      auth,
      method: request ? 'POST' : 'GET',
      headers: { 'user-agent': `serfnode/${VERSION}`, ...request?.headers },
      agent: false,
    })
    // `once` reports those before the response, and later ones do not matter.
    outgoing.on('error', () => {}).end(request?.body)
    const responding = once(outgoing, 'response', { signal: deadlineSignal(timeoutMs, signal) })
    const [{ statusCode = 0 }] = (await responding.finally(() => outgoing.destroy())) as [
      IncomingMessage,
    ]
    if (statusCode >= 200 && statusCode < 300) return undefined
    const isRedirect = statusCode >= 300 && statusCode < 400
    return `it answered ${statusCode}${isRedirect ? '; redirects are not followed, so give the final URL' : ''}`
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException
    return REASONS[code] ?? `the request failed: ${code}`
  }
}

/** Node.js throws on a `%` in a password that begins no escape. */
const splitCredentials = (url: string): { target: URL; auth: string | undefined } => {
  const { username, password } = new URL(url)
  return {
    target: Object.assign(new URL(url), { username: '', password: '' }),
    auth: username || password ? decodePercents(`${username}:${password}`) : undefined,
  }
}
