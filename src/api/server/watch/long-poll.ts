import { createHash } from 'node:crypto'
import { createTimeoutSignal } from '../../../lib/async.ts'
import { HttpError } from '../http-error.ts'
import { JSON_TYPE, type QueryParam, type RouteRequest, type RouteResponse } from '../route.ts'
import type { WatchTopic } from './change-tracker.ts'

const DEFAULT_WAIT_MS = 30_000
const LONGEST_WAIT_MS = 300_000

/** The parameters of all that can be watched. */
export const WATCH_PARAMS: Readonly<Record<string, QueryParam>> = {
  watch: {
    pattern: /^[\w.-]{1,64}$/,
    meaning:
      'The `index` of an earlier answer. The request waits until the data changes, or until `wait` is over. An unknown index is answered at once.',
  },
  wait: {
    pattern: /^\d{1,6}(ms|s|m)$/,
    meaning:
      'How long to wait for a change, such as `500ms`. The default is `30s`, the maximum `5m`.',
  },
}

/**
 * Answers with what is there, after it has changed where the caller watches; 304 when it is what the
 * caller has.
 */
export const longPoll = async (
  call: RouteRequest,
  what: WatchTopic,
  body: (index: string) => object,
  { etag: of = 'index' }: { etag?: 'index' | 'body' } = {},
): Promise<RouteResponse> => {
  const { watch, wait } = call.query
  if (wait !== undefined && watch === undefined) {
    throw new HttpError('query', 'wait: has no meaning without watch')
  }
  if (watch !== undefined) {
    await call.live.leaves(what, watch, waitMs(wait), call.signal)
  }
  if (what === 'catalog') await firstList(call)
  const index = call.live.index(what)
  const bytes = of === 'body' ? bytesOf(body(index)) : undefined
  return answer(
    call,
    bytes === undefined ? index : digest(bytes),
    () => bytes ?? bytesOf(body(index)),
  )
}

type Source = { changes(signal: AbortSignal): AsyncIterable<unknown> }

/** Looks after each change of `source` until `isOther`, for `ms` at most. */
export const waitForChange = async (
  source: Source,
  isOther: () => boolean | Promise<boolean>,
  ms: number,
  signal: AbortSignal,
): Promise<void> => {
  const until = createTimeoutSignal(signal, ms, () => 'late')
  // Its reader ends with the request.
  const changes = source.changes(until.signal)
  try {
    if (await isOther()) return
    for await (const _ of changes) if (await isOther()) return
  } finally {
    until.began()
  }
}

/** As `watched`, for a value whose index is made of the value itself. Such an index holds on every node. */
export const longPollValue = async (
  call: RouteRequest,
  source: Source,
  look: () => object | Promise<object>,
): Promise<RouteResponse> => {
  let found = { index: '' }
  const isOther = async (): Promise<boolean> => {
    const value = await look()
    found = { index: digest(bytesOf(value)), ...value }
    return found.index !== call.query['watch']
  }
  await waitForChange(source, isOther, waitMs(call.query['wait']), call.signal)
  return answer(call, found.index, () => bytesOf(found))
}

const answer = (call: RouteRequest, tag: string, body: () => string | Buffer): RouteResponse => {
  const headers = { etag: `"${tag}"`, 'cache-control': 'no-cache' }
  if (isKnown(call.header('if-none-match'), headers.etag)) return { status: 304, headers }
  return { type: JSON_TYPE, headers, body: body() }
}

/** How long a caller is kept while a new agent has not read Serf's list. */
const FIRST_LIST_MS = 2_000

/** A list that was never read must not be taken for an empty cluster. */
const firstList = async ({ api, live, signal }: RouteRequest): Promise<void> => {
  if (api.catalog.snapshot().version > 0) return
  await live.leaves('catalog', live.index('catalog'), FIRST_LIST_MS, signal)
  if (api.catalog.snapshot().version > 0) return
  throw new HttpError(
    'not-known',
    'the members are not known yet: this node is still waiting for serf',
    {
      retryable: true,
      facts: { headers: { 'retry-after': '1' } },
    },
  )
}

/** What is rendered already stays as it is. */
const bytesOf = (body: object): string | Buffer =>
  body instanceof Buffer ? body : `${JSON.stringify(body)}\n`

const digest = (bytes: string | Buffer): string =>
  createHash('sha256').update(bytes).digest('base64url').slice(0, 22)

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 }

const waitMs = (text: string | undefined): number => {
  if (text === undefined) return DEFAULT_WAIT_MS
  const [, many = '', unit = ''] = /^(\d+)(\D+)$/.exec(text) ?? []
  const ms = Number(many) * (UNITS[unit] ?? 0)
  if (ms > LONGEST_WAIT_MS) throw new HttpError('query', `wait=${text}: 5m at most`)
  return ms
}

const isKnown = (header: string | undefined, etag: string): boolean =>
  header?.split(',').some((each) => each.trim().replace(/^W\//, '') === etag) ?? false
