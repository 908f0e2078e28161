// One request over a link: its deadline, the decoding of its response, and its failure.

import { splitStream } from '../../api/client/stream-parsing.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { NextStep } from '../../lib/steps.ts'
import { hasApiCode, NodeError, noAnswer } from './node-error.ts'
import type { LinkRequest, NodeLink } from './node-link.ts'

const MAX_LINE_BYTES = 64 << 20
const NEWLINE = 10
/** A request without a deadline ends when the node leaves another one unanswered for this long. */
export const PROBE_MS = 60_000

export type Exchange = LinkRequest & {
  /** For the whole response. Without it, the request lasts for as long as the node answers others. */
  timeoutMs?: number | undefined
}

/**
 * Yields the JSON object in each line of the response. Throws NodeError, the reason of an abort, or
 * the error of the engine or peer channel under the link.
 */
export async function* exchange(
  link: NodeLink,
  path: string,
  { timeoutMs, signal, ...request }: Exchange,
): AsyncGenerator<object, void, undefined> {
  signal.throwIfAborted()
  const ended = new AbortController()
  const abort = (): void => ended.abort(signal.reason)
  signal.addEventListener('abort', abort)
  const expire = (ms: number): void =>
    ended.abort(noAnswer('timeout', `no answer within ${ms / 1000} s`))
  const timer = setInterval(async () => {
    if (timeoutMs !== undefined) expire(timeoutMs)
    else if (await isHanging(link, ended.signal)) expire(PROBE_MS)
  }, timeoutMs ?? PROBE_MS)
  try {
    const { status, body } = await link(path, { ...request, signal: ended.signal })
    if (status >= 300) throw await readProblem(status, body)
    yield* readObjects(body)
    ended.signal.throwIfAborted()
  } catch (error) {
    ended.signal.throwIfAborted()
    if (error instanceof SerfnodeError) throw error
    const isUnsent = (error as NodeJS.ErrnoException).syscall === 'connect'
    throw noAnswer(isUnsent ? 'agent-down' : 'lost', describeError(error))
  } finally {
    clearInterval(timer)
    signal.removeEventListener('abort', abort)
    ended.abort()
  }
}

/** Reads to the end, so that a response that is cut off fails. */
export const lastOf = async <T>(items: AsyncIterable<T>): Promise<T | undefined> => {
  let last: T | undefined
  for await (const item of items) last = item
  return last
}

const isHanging = (link: NodeLink, signal: AbortSignal): Promise<boolean> =>
  lastOf(exchange(link, '/v1/node', { timeoutMs: PROBE_MS, signal })).then(
    () => false,
    (error) => hasApiCode(error, 'timeout'),
  )

const readProblem = async (status: number, body: AsyncIterable<Buffer>): Promise<NodeError> => {
  // The status alone still tells a refusal from a failure.
  const problem = await lastOf(readObjects(body)).catch(() => undefined)
  const {
    code = 'unknown',
    detail = `status ${status}`,
    cause = detail,
    steps,
    reason_code,
  }: Record<string, unknown> = { ...problem }
  return new NodeError({
    status,
    code: String(code),
    detail: String(cause),
    ...(Array.isArray(steps) && { steps: steps.filter(isStep) }),
    ...(typeof reason_code === 'string' && { reason_code }),
  })
}

const isStep = (step: Partial<NextStep> | null): step is NextStep =>
  typeof step?.text === 'string' && typeof (step.command ?? '') === 'string'

async function* readObjects(body: AsyncIterable<Buffer>) {
  for await (const line of splitStream(decode(body), '\n')) if (line) yield parseObject(line)
}

async function* decode(body: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let lineBytes = 0
  for await (const chunk of body) {
    lineBytes = chunk.includes(NEWLINE) ? 0 : lineBytes + chunk.length
    if (lineBytes > MAX_LINE_BYTES) throw noAnswer('malformed', 'the response is too large')
    yield decoder.decode(chunk, { stream: true })
  }
  yield '\n'
}

const parseObject = (line: string): Record<string, unknown> => {
  try {
    const value = JSON.parse(line)
    if (typeof value === 'object' && value !== null) return value
  } catch {
    // Reported below.
  }
  throw noAnswer('malformed', 'the response is not a JSON object')
}
