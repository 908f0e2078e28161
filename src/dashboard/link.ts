// How the dashboard talks to nodes. `serfnode open` supplies the links; the dashboard does not know
// how a node is reached.
import * as v from 'valibot'
import type { Member } from '../api/client/api-types.ts'
import type { LinkRequest, NodeLink } from '../connect/api/node-link.ts'
import { createTimeoutSignal } from '../lib/async.ts'
import { SerfnodeError } from '../lib/errors.ts'
import { isJsonObject } from '../lib/json-schemas.ts'
import type { PortLink } from './protocol.ts'

/** `refused`: a node responded with a client error. */
export class DashboardError extends SerfnodeError<
  'refused' | 'no-answer' | 'not-found' | 'conflict'
> {}

/** Opens links to the nodes of a cluster. Each link lasts until its signal aborts. */
export type NodeLinks = {
  /** To a node on the local engine, avoiding the member `lost` if possible. */
  local(lost: string | undefined, signal: AbortSignal): Promise<NodeLink>
  /** To any member over its peer channel, read-only. */
  remote(member: Member, signal: AbortSignal): Promise<NodeLink>
  /** To a member, with full access. `host` is the host's node on the same machine, if there is one. */
  control(member: Member, host: Member | undefined, signal: AbortSignal): Promise<NodeLink>
  /** The ports of a node that the engine has published. */
  published(member: string): Promise<readonly PortLink[]>
  /** The machine of the engine. If absent, this one. */
  machine?: string | undefined
}

const DEFAULT_TIMEOUT_MS = 10_000
const MAX_RESPONSE_CHARS = 64 * 1024 * 1024

export async function* decodeUtf8(body: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  for await (const chunk of body) yield decoder.decode(chunk, { stream: true })
}

const parseBody = async (body: AsyncIterable<Buffer>): Promise<unknown> => {
  let text = ''
  for await (const chunk of decodeUtf8(body)) {
    text += chunk
    if (text.length > MAX_RESPONSE_CHARS)
      throw new DashboardError('no-answer', 'the response is too large')
  }
  return JSON.parse(text)
}

/** Resolves with the body stream of a successful response. Throws DashboardError otherwise. */
export const openResponse = async (
  link: NodeLink,
  path: string,
  request: LinkRequest,
): Promise<AsyncIterable<Buffer>> => {
  const { status, body } = await link(path, request)
  if (status < 300) return body
  const problem = await parseBody(body).catch(() => undefined)
  const detail = isJsonObject(problem)
    ? String(problem['detail']).slice(0, 500)
    : `status ${status}`
  throw new DashboardError(status < 500 ? 'refused' : 'no-answer', detail)
}

/** Runs `task` with a signal that aborts after `timeoutMs`, or when the task is done. */
export const withDeadline = async <T>(
  signal: AbortSignal,
  timeoutMs: number,
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> => {
  const done = new AbortController()
  const timeout = createTimeoutSignal(
    signal,
    timeoutMs,
    () => new DashboardError('no-answer', `no response within ${timeoutMs / 1000} s`),
  )
  try {
    timeout.signal.throwIfAborted()
    const timedOut = new Promise<never>((_, reject) =>
      timeout.signal.addEventListener('abort', () => reject(timeout.signal.reason)),
    )
    return await Promise.race([timedOut, task(done.signal)])
  } finally {
    timeout.end()
    done.abort()
  }
}

/** Reads a whole response. `schema` checks the part of `T` that the dashboard uses. */
export const fetchJson = <T>(
  link: NodeLink,
  path: string,
  schema: v.GenericSchema,
  { timeoutMs = DEFAULT_TIMEOUT_MS, ...request }: LinkRequest & { timeoutMs?: number },
): Promise<T> =>
  withDeadline(request.signal, timeoutMs, async (signal) => {
    const value = await parseBody(await openResponse(link, path, { ...request, signal }))
    if (v.is(schema, value)) return value as T
    throw new DashboardError(
      'no-answer',
      `its response to ${path.split('?')[0]} has an unexpected format`,
    )
  })
