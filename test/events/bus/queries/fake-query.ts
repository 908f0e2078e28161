import type { Member } from '../../../../src/cluster/catalog/member.ts'
import type { QuerySerf, SerfQuery } from '../../../../src/events/bus/queries/query-with-retry.ts'
import { createQueryRunner } from '../../../../src/events/bus/queries/run-query.ts'
import type { MemberQueryRecord, MemberQueryRequest } from '../../../../src/events/bus/types.ts'
import { pause } from '../../../../src/lib/time.ts'

export type ScriptedReply = { from: string; text?: string; afterMs?: number; type?: 'ack' }

/** Long enough that a test finishes only if nothing waits for it. */
export const TEN_MINUTES_MS = 600_000

/** A fake Serf that yields the scripted replies, and `done` after `doneMs`. */
const fakeSerf = (replies: readonly ScriptedReply[], doneMs = TEN_MINUTES_MS) => {
  const requests: SerfQuery[] = []
  const closedStreams: boolean[] = []
  const serf: QuerySerf = {
    query: async function* (request, signal) {
      requests.push(request)
      const startedAt = performance.now()
      try {
        for (const { from, text = '', afterMs = 0, type = 'response' as const } of replies) {
          await pause(afterMs, signal)
          if (signal.aborted) return
          yield { type, from, payload: Buffer.from(text) }
        }
        await pause(doneMs - (performance.now() - startedAt), signal)
        if (!signal.aborted) yield { type: 'done' as const, from: '', payload: Buffer.alloc(0) }
      } finally {
        closedStreams.push(true)
      }
    },
  }
  return { serf, requests, closedStreams }
}

/** Runs a query against these members, through a Serf that yields these replies. */
export const runFakeQuery = async (
  members: Member[] | (() => Member[]),
  replies: readonly ScriptedReply[],
  {
    filter,
    doneMs,
    signal,
    livenessCheckMs = 10,
    retryAfterMs = TEN_MINUTES_MS,
    ...rest
  }: Partial<MemberQueryRequest> & {
    doneMs?: number
    signal?: AbortSignal
    livenessCheckMs?: number
    retryAfterMs?: number
  } = {},
) => {
  const { serf, requests, closedStreams } = fakeSerf(replies, doneMs)
  const currentMembers = typeof members === 'function' ? members : () => members
  const runQuery = createQueryRunner({
    self: 'a.000001',
    serf: () => serf,
    members: currentMembers,
    livenessCheckMs,
    retryAfterMs,
  })
  const request = { name: 'load', payload: Buffer.alloc(0), ...(filter && { filter }), ...rest }
  const records: MemberQueryRecord[] = []
  for await (const record of runQuery(request, signal ?? new AbortController().signal)) {
    records.push(record)
  }
  const end = records.at(-1)
  const answers = records.flatMap((record) =>
    record.type === 'answer' ? [`${record.name} ${Buffer.from(record.payload)}`] : [],
  )
  const silent = end?.type === 'end' ? end.silent.map(({ name }) => name) : undefined
  return { answers, end, silent, requests, closedStreams }
}
