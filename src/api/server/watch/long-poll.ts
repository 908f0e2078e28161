// Long polling (`?watch=<index>&wait=30s`) and ETags for the watchable resources.
import { createHash } from 'node:crypto'
import { createTimeoutSignal } from '../../../lib/async.ts'
import { HttpError } from '../http-error.ts'
import type { ChangeSource } from '../node-api.ts'
import {
  JSON_TYPE,
  type QueryParam,
  type RouteRequest,
  type RouteResponse,
  toJsonLine,
} from '../route.ts'
import type { WatchTopic } from './change-tracker.ts'

const DEFAULT_WAIT_MS = 30_000
const MAX_WAIT_MS = 300_000
/** How long a request waits for a newly started agent to read Serf's member list. */
const FIRST_MEMBER_LIST_MS = 2_000
const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 }

export const WATCH_PARAMS: Readonly<Record<string, QueryParam>> = {
  watch: {
    pattern: /^[\w.-]{1,64}$/,
    description:
      'The `index` of an earlier response. The request waits until the data changes or `wait` expires. An unknown index returns immediately.',
  },
  wait: {
    pattern: /^\d{1,6}(ms|s|m)$/,
    description:
      'How long to wait for a change, such as `500ms`. The default is `30s`, the maximum `5m`.',
  },
}

/**
 * Responds with the current state of `topic`, after waiting for a change if the client gave `watch`.
 * `render` returns the body, or its JSON bytes. A matching `If-None-Match` gives 304.
 */
export const longPoll = async <Body extends { index: string }>(
  request: RouteRequest,
  topic: WatchTopic,
  render: (index: string) => Body | Buffer,
  { etagFrom = 'index' }: { etagFrom?: 'index' | 'body' } = {},
): Promise<RouteResponse> => {
  const { tracker, query, signal } = request
  const { watch, wait } = query
  if (wait !== undefined && watch === undefined) throw new HttpError('query', 'wait requires watch')
  if (watch !== undefined) await tracker.waitForNewIndex(topic, watch, parseWaitMs(wait), signal)
  if (topic === 'catalog') await requireMemberList(request)
  const index = tracker.index(topic)
  if (etagFrom === 'index') return respondWithEtag(request, index, () => serialize(render(index)))
  const body = serialize(render(index))
  return respondWithEtag(request, digest(body), () => body)
}

/** Like `longPoll`, but the index is a hash of the value, so it is valid on every node. */
export const longPollValue = async <Body extends { index: string }>(
  request: RouteRequest,
  source: ChangeSource,
  read: () => Omit<Body, 'index'> | Promise<Omit<Body, 'index'>>,
): Promise<RouteResponse> => {
  let body = { index: '' }
  const hasChanged = async (): Promise<boolean> => {
    const value = await read()
    body = { index: digest(serialize(value)), ...value }
    return body.index !== request.query['watch']
  }
  await waitForChange(source, hasChanged, parseWaitMs(request.query['wait']), request.signal)
  return respondWithEtag(request, body.index, () => serialize(body))
}

/** Calls `hasChanged` now and after each change of `source`, until it is true or `ms` have passed. */
export const waitForChange = async (
  source: ChangeSource,
  hasChanged: () => boolean | Promise<boolean>,
  ms: number,
  signal: AbortSignal,
): Promise<void> => {
  const timeout = createTimeoutSignal(signal, ms, () => 'timeout')
  // The subscription ends when the request's signal aborts.
  const changes = source.changes(timeout.signal)
  try {
    if (await hasChanged()) return
    for await (const _ of changes) if (await hasChanged()) return
  } finally {
    timeout.clearTimer()
  }
}

const respondWithEtag = (
  request: RouteRequest,
  tag: string,
  renderBody: () => string | Buffer,
): RouteResponse => {
  const headers = { etag: `"${tag}"`, 'cache-control': 'no-cache' }
  if (matchesEtag(request.header('if-none-match'), headers.etag)) return { status: 304, headers }
  return { type: JSON_TYPE, headers, body: renderBody() }
}

const matchesEtag = (ifNoneMatch: string | undefined, etag: string): boolean =>
  ifNoneMatch?.split(',').some((tag) => tag.trim().replace(/^W\//, '') === etag) ?? false

/** A member list that was never read must not be served as an empty cluster. */
const requireMemberList = async ({ api, tracker, signal }: RouteRequest): Promise<void> => {
  if (api.catalog.snapshot().version > 0) return
  await tracker.waitForNewIndex('catalog', tracker.index('catalog'), FIRST_MEMBER_LIST_MS, signal)
  if (api.catalog.snapshot().version > 0) return
  const message = 'the members are not known yet: this node is still waiting for serf'
  throw new HttpError('not-known', message, {
    retryable: true,
    facts: { headers: { 'retry-after': '1' } },
  })
}

const serialize = (body: object): string | Buffer =>
  body instanceof Buffer ? body : toJsonLine(body)

const digest = (body: string | Buffer): string =>
  createHash('sha256').update(body).digest('base64url').slice(0, 22)

const parseWaitMs = (wait: string | undefined): number => {
  if (wait === undefined) return DEFAULT_WAIT_MS
  const [, amount = '', unit = ''] = /^(\d+)(\D+)$/.exec(wait) ?? []
  const ms = Number(amount) * (UNIT_MS[unit] ?? 0)
  if (ms > MAX_WAIT_MS) throw new HttpError('query', `wait=${wait}: the maximum is 5m`)
  return ms
}
