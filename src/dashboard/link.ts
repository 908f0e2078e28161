import type { Member } from '../api/client/api-types.ts'
import { createTimeoutSignal } from '../lib/async.ts'
import { SerfnodeError } from '../lib/errors.ts'
import { type Is, isMap } from '../lib/is.ts'
import type { PortLink } from './protocol.ts'

/** `refused`: a node has answered, and said no. */
export class DashboardError extends SerfnodeError<
  'refused' | 'no-answer' | 'not-found' | 'conflict'
> {}

export type LinkRequest = {
  /** The member that is meant; absent: the one at the other end. */
  of?: Member | undefined
  method?: 'POST'
  body?: object
  signal: AbortSignal
}

/** The HTTP API of a node. `path` is what follows `/v1`. */
export type NodeLink = (
  path: string,
  asking: LinkRequest,
) => Promise<{ status: number; body: AsyncIterable<Buffer> }>

/** The ways to the nodes of a cluster. Each link lasts until its signal aborts. */
export type NodeLinks = {
  /** To a node of the engine, if possible not to the member `lost`. */
  near(lost: string | undefined, signal: AbortSignal): Promise<NodeLink>
  /** To any member over its peer channel, for reading. */
  far(member: Member, signal: AbortSignal): Promise<NodeLink>
  /** To a member with all rights. `host`: a member beside it that runs services, if there is one. */
  control(member: Member, host: Member | undefined, signal: AbortSignal): Promise<NodeLink>
  /** What the engine has published of a node. */
  published(member: string): Promise<readonly PortLink[]>
  /** The machine of the engine; absent: this one. */
  machine?: string | undefined
}

const ANSWER_MS = 10_000
const MOST_CHARS = 64 * 1024 * 1024

export async function* decodeUtf8(body: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  for await (const piece of body) yield decoder.decode(piece, { stream: true })
}

const parsed = async (body: AsyncIterable<Buffer>): Promise<unknown> => {
  let text = ''
  for await (const piece of decodeUtf8(body)) {
    text += piece
    if (text.length > MOST_CHARS) throw new DashboardError('no-answer', 'the answer is too large')
  }
  return JSON.parse(text)
}

/** The body of a good answer, as it comes. */
export const openResponse = async (
  link: NodeLink,
  path: string,
  asking: LinkRequest,
): Promise<AsyncIterable<Buffer>> => {
  const { status, body } = await link(path, asking)
  if (status < 300) return body
  const problem = await parsed(body).catch(() => undefined)
  const why = isMap(problem) ? String(problem['detail']).slice(0, 500) : `status ${status}`
  throw new DashboardError(status < 500 ? 'refused' : 'no-answer', why)
}

/** Runs `work` with a signal that aborts after `ms`, and when it is done. */
export const withDeadline = async <T>(
  signal: AbortSignal,
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> => {
  const done = new AbortController()
  const until = createTimeoutSignal(
    signal,
    ms,
    () => new DashboardError('no-answer', `no answer within ${ms / 1000} s`),
  )
  try {
    until.signal.throwIfAborted()
    const late = new Promise<never>((_, reject) =>
      until.signal.addEventListener('abort', () => reject(until.signal.reason)),
    )
    return await Promise.race([late, work(done.signal)])
  } finally {
    until.end()
    done.abort()
  }
}

/** A whole answer that has passed the check `is`. */
export const fetchJson = <T>(
  link: NodeLink,
  path: string,
  is: Is,
  { ms = ANSWER_MS, ...asking }: LinkRequest & { ms?: number },
): Promise<T> =>
  withDeadline(asking.signal, ms, async (signal) => {
    const value = await parsed(await openResponse(link, path, { ...asking, signal }))
    if (is(value)) return value as T
    throw new DashboardError(
      'no-answer',
      `its answer to ${path.split('?')[0]} has an unexpected format`,
    )
  })
