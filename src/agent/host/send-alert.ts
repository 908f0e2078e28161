import { once } from 'node:events'
import { type IncomingMessage, request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { unescape as decodePercents } from 'node:querystring'
import { addAbortSignal } from 'node:stream'
import { deadlineSignal } from '../../lib/time.ts'
import { VERSION } from '../../lib/version.ts'
import type { AlertRequest } from '../../policies/alerts/format-alert.ts'

const REASONS: Readonly<Record<string, string>> = {
  ABORT_ERR: 'it did not answer in time',
  ECONNREFUSED: 'it refused the connection',
  ENOTFOUND: 'its name does not resolve',
  EAI_AGAIN: 'no DNS server answered',
}

/** The receivers that refuse a request with the status 200, by the whole or the start of their body. */
const REFUSALS: readonly [body: RegExp, reason: string][] = [
  // healthchecks.io
  [/^OK \(not found\)$/, 'it has no check with this URL; copy the URL again'],
  [/^OK \(rate limited\)$/, 'it has ignored the request as too frequent; call it less often'],
  // Uptime Kuma, and Slack's Web API
  [/^\{\s*"ok"\s*:\s*false\b/, 'it answered "ok": false; check the URL, and that it is not paused'],
  // Microsoft Teams
  [/^Webhook message delivery failed/, 'it could not deliver the message; check its channel'],
]
const BODY_LIMITS = { length: 256, ms: 1_000 }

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
    const { statusCode = 0, body } = await responding
      .then(([response]) => readStart(response))
      .finally(() => outgoing.destroy())
    if (statusCode >= 200 && statusCode < 300)
      return REFUSALS.find(([pattern]) => pattern.test(body))?.[1]
    const isRedirect = statusCode >= 300 && statusCode < 400
    return `it answered ${statusCode}${isRedirect ? '; redirects are not followed, so give the final URL' : ''}`
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException
    return REASONS[code] ?? `the request failed: ${code}`
  }
}

const readStart = async (response: IncomingMessage) => {
  let body = ''
  try {
    for await (const chunk of addAbortSignal(deadlineSignal(BODY_LIMITS.ms), response)) {
      body += chunk
      if (body.length > BODY_LIMITS.length) break
    }
  } catch {
    // The status counts, even if the body is slow or cut off.
  }
  return { statusCode: response.statusCode, body: body.trim() }
}

/** Node.js throws on a `%` in a password that begins no escape. */
const splitCredentials = (url: string): { target: URL; auth: string | undefined } => {
  const { username, password } = new URL(url)
  return {
    target: Object.assign(new URL(url), { username: '', password: '' }),
    auth: username || password ? decodePercents(`${username}:${password}`) : undefined,
  }
}
