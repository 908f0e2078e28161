import { escapeText } from '../../../cluster/catalog/escape-text.ts'
import type { Member } from '../../../cluster/catalog/member.ts'
import { pause } from '../../../lib/time.ts'
import { checkQueryName, EventError } from '../limits.ts'
import type { MemberQueryRecord, MemberQueryRequest, RunQuery } from '../types.ts'
import { queriedRole } from './builtin-queries.ts'
import { type QuerySerf, queryWithRetry } from './query-with-retry.ts'
import {
  checkFilter,
  expectedResponders,
  matchingMembers,
  maxQueryBytes,
  toSerfFilter,
} from './recipients.ts'

type QueryRunnerOptions = {
  /** The id of the querying member. */
  self: string
  /** Throws when there is no connection. */
  serf(): QuerySerf
  /** The current members. */
  members(): Promise<readonly Member[]> | readonly Member[]
  /** How often to check that the members which have not responded are still alive. */
  livenessCheckMs?: number
  /** When to repeat the query for members that have not acknowledged it. */
  retryAfterMs?: number
}

const LIVENESS_CHECK_MS = 500
/** An hour. */
const MAX_TIMEOUT_MS = 3_600_000

type Recipient = { id: string; name: string }

/** Queries the matching members, and finishes as soon as all of them have responded. */
export const createQueryRunner =
  (options: QueryRunnerOptions): RunQuery =>
  (request, signal) => {
    const { name, filter = {}, timeoutMs } = request
    checkQueryName(name)
    checkFilter(filter)
    const isValidTimeout =
      Number.isInteger(timeoutMs) && timeoutMs! > 0 && timeoutMs! <= MAX_TIMEOUT_MS
    if (timeoutMs !== undefined && !isValidTimeout) {
      throw new EventError(
        'timeout',
        `query ${name}: the timeout must be 1 to ${MAX_TIMEOUT_MS} ms`,
      )
    }
    return collectAnswers(request, options, signal)
  }

async function* collectAnswers(
  { name, payload, filter = {}, timeoutMs }: MemberQueryRequest,
  { self, serf, members, livenessCheckMs = LIVENESS_CHECK_MS, retryAfterMs }: QueryRunnerOptions,
  signal: AbortSignal,
): AsyncGenerator<MemberQueryRecord, void, undefined> {
  const allMembers = await members()
  const role = queriedRole(name, Buffer.from(payload).toString())
  const recipients = matchingMembers(allMembers, filter).filter(
    ({ tags }) => role === undefined || tags['role'] === role,
  )
  const serfFilter = toSerfFilter({ ...filter, ...(role !== undefined && { role }) }, recipients)
  checkSize(name, payload, maxQueryBytes(name, self, serfFilter))
  const names = new Map(allMembers.map((member) => [member.id, member.name]))
  const waiting = new Map<string, Recipient>(
    expectedResponders(recipients, filter).map((member) => [
      member.id,
      { id: member.id, name: member.name },
    ]),
  )
  const gone: Recipient[] = []
  const responded = new Set<string>()
  let answered = 0
  let isDone = false

  const stop = new AbortController()
  const running = AbortSignal.any([signal, stop.signal])
  /** Stops waiting for members that fail or leave meanwhile. */
  const watchLiveness = async (): Promise<void> => {
    for (;;) {
      await pause(livenessCheckMs, running)
      if (running.aborted) return
      const statuses = new Map((await members()).map((member) => [member.id, member.status]))
      for (const [id, recipient] of waiting) {
        if (statuses.get(id) === 'alive') continue
        waiting.delete(id)
        gone.push(recipient)
      }
      if (waiting.size === 0) stop.abort()
    }
  }

  if (waiting.size > 0) {
    const watching = watchLiveness().catch(() => {
      // If Serf is unreachable, the query reports that itself.
    })
    const request = { name, payload, ...serfFilter, ...(timeoutMs !== undefined && { timeoutMs }) }
    try {
      const options = { serf: serf(), self, waiting: () => waiting.keys(), signal: running }
      const records = queryWithRetry(request, {
        ...options,
        ...(retryAfterMs !== undefined && { retryAfterMs }),
      })
      for await (const record of records) {
        const id = escapeText(record.from)
        isDone ||= record.type === 'done'
        if (record.type !== 'response' || responded.has(id)) continue
        responded.add(id)
        waiting.delete(id)
        if (record.payload.length > 0) {
          answered++
          yield { type: 'answer', id, name: names.get(id) ?? id, payload: record.payload }
        }
        if (waiting.size === 0) break
      }
    } finally {
      stop.abort()
      await watching
    }
  }
  if (signal.aborted) return
  // A connection that is closed locally ends the stream without an error.
  if (waiting.size > 0 && !isDone) {
    throw new EventError('lost', `query ${name}: the connection to serf was lost`, {
      retryable: true,
    })
  }
  const silent = [...gone, ...waiting.values()].filter(({ id }) => !responded.has(id))
  yield { type: 'end', answered, none: responded.size - answered, silent }
}

const checkSize = (name: string, payload: Uint8Array, limit: number): void => {
  if (payload.length <= limit) return
  const bytes = payload.length
  throw new EventError(
    'payload-size',
    limit < 0
      ? `query ${name}: its filter is ${-limit} bytes too long for serf`
      : `query ${name}: the payload has ${bytes} bytes, at most ${limit} fit with this name and filter`,
    { facts: { bytes, limit: Math.max(0, limit) } },
  )
}
