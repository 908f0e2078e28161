// One request to an authority. It uses `node:https`, since `fetch` takes no root certificate.
import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { TLSSocket } from 'node:tls'
import * as v from 'valibot'
import { createTimeoutSignal, readUpTo } from '../../lib/async.ts'
import { tryParseJson } from '../../lib/json-schemas.ts'
import { VERSION } from '../../lib/version.ts'
import { AcmeError } from './errors.ts'
import { ProblemSchema } from './schemas.ts'

export type AcmeConnection = {
  /** The URL of the directory. */
  directory: string
  /** PEM. Without it, the public roots that are built into Node.js are trusted. */
  ca?: string | undefined
  /** For each request. */
  timeoutMs?: number
  signal: AbortSignal
}

export type AcmeAnswer = { status: number; headers: IncomingHttpHeaders; text: string }

const MAX_ANSWER_BYTES = 64 * 1024

export const sendRequest = async (
  { ca, timeoutMs = 30_000, signal }: AcmeConnection,
  method: 'GET' | 'HEAD' | 'POST',
  url: string,
  body?: object,
): Promise<AcmeAnswer> => {
  const { host } = new URL(url)
  const timeout = () => new AcmeError('timeout', `${host} did not answer in time`)
  const deadline = createTimeoutSignal(signal, timeoutMs, timeout)
  const headers = {
    'user-agent': `serfnode/${VERSION}`,
    ...(body && { 'content-type': 'application/jose+json' }),
  }
  const outgoing = request(url, { method, headers, ca, agent: false, signal: deadline.signal })
  try {
    // `once` reports errors before the response, and its stream the later ones.
    outgoing.on('error', () => {}).end(body && JSON.stringify(body))
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
    const text = await readText(response, host)
    return { status: response.statusCode ?? 0, headers: response.headers, text }
  } catch (error) {
    if (error instanceof AcmeError) throw error
    if (deadline.signal.aborted) throw timeout()
    const { code = 'unknown error' } = error as NodeJS.ErrnoException
    throw (outgoing.socket as TLSSocket | null)?.authorizationError
      ? new AcmeError('untrusted', `the certificate of ${host} is not trusted: ${code}`)
      : new AcmeError('unreachable', `could not reach ${host}: ${code}`)
  } finally {
    deadline.end()
    outgoing.destroy()
  }
}

const readText = async (response: IncomingMessage, host: string): Promise<string> => {
  const bytes = await readUpTo(response, MAX_ANSWER_BYTES)
  if (bytes.length <= MAX_ANSWER_BYTES) return bytes.toString()
  throw new AcmeError('bad-answer', `${host} sent more than ${MAX_ANSWER_BYTES} bytes`)
}

/** Undefined for a success. Redirects are not followed. */
export const findRefusal = (answer: AcmeAnswer): AcmeError | undefined => {
  const { status, text } = answer
  if (status >= 200 && status < 300) return undefined
  const problem = v.safeParse(ProblemSchema, tryParseJson(text))
  const { type, detail = type } = problem.success ? problem.output : {}
  const facts = { type, status, retryAfterMs: readRetryAfterMs(answer) }
  const message = `the authority answered ${status}${detail ? `: ${detail}` : ''}`
  return new AcmeError('refused', message, { facts })
}

export const parseAnswer = <T>(
  schema: v.GenericSchema<unknown, T>,
  answer: AcmeAnswer,
  what: string,
): T => {
  const refusal = findRefusal(answer)
  if (refusal) throw refusal
  return checkValue(schema, tryParseJson(answer.text), what)
}

export const checkValue = <T>(
  schema: v.GenericSchema<unknown, T>,
  value: unknown,
  what: string,
): T => {
  const result = v.safeParse(schema, value)
  if (result.success) return result.output
  throw new AcmeError('bad-answer', `the authority sent no valid ${what}`)
}

/** The header has seconds, or a date by the server's clock. */
export const readRetryAfterMs = ({ headers }: AcmeAnswer): number | undefined => {
  const { 'retry-after': text = '', date = '' } = headers
  const ms = /^\d+$/.test(text)
    ? Number(text) * 1000
    : Date.parse(text) - (Date.parse(date) || Date.now())
  return ms >= 0 ? ms : undefined
}
