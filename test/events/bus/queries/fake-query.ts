import type { Member } from '../../../../src/cluster/catalog/member.ts'
import type { QuerySerf, SerfQuery } from '../../../../src/events/bus/queries/query-with-retry.ts'
import { createQueryRunner } from '../../../../src/events/bus/queries/run-query.ts'
import type { MemberQueryRecord, MemberQueryRequest } from '../../../../src/events/bus/types.ts'
import { pause } from '../../../../src/lib/time.ts'

export type ScriptedReply = { from: string; text?: string; afterMs?: number; type?: 'ack' }

/** So long that a test ends only because nobody waits for it. */
export const TEN_MINUTES_MS = 600_000

/** A serf that gives the answers it is told, and is done after `doneMs`. */
const serfOf = (said: readonly ScriptedReply[], doneMs = TEN_MINUTES_MS) => {
  const requests: SerfQuery[] = []
  const left: boolean[] = []
  const serf: QuerySerf = {
    query: async function* (request, signal) {
      requests.push(request)
      const began = performance.now()
      try {
        for (const { from, text = '', afterMs = 0, type = 'response' as const } of said) {
          await pause(afterMs, signal)
          if (signal.aborted) return
          yield { type, from, payload: Buffer.from(text) }
        }
        await pause(doneMs - (performance.now() - began), signal)
        if (!signal.aborted) yield { type: 'done' as const, from: '', payload: Buffer.alloc(0) }
      } finally {
        left.push(true)
      }
    },
  }
  return { serf, requests, left }
}

/** Asks these members through a serf that gives these answers. */
export const runFakeQuery = async (
  members: Member[] | (() => Member[]),
  said: readonly ScriptedReply[],
  {
    filter,
    doneMs,
    signal,
    lookMs = 10,
    againMs = TEN_MINUTES_MS,
    ...rest
  }: Partial<MemberQueryRequest> & {
    doneMs?: number
    signal?: AbortSignal
    lookMs?: number
    againMs?: number
  } = {},
) => {
  const { serf, requests, left } = serfOf(said, doneMs)
  const now = typeof members === 'function' ? members : () => members
  const asking = createQueryRunner({
    self: 'a.000001',
    serf: () => serf,
    members: now,
    lookMs,
    againMs,
  })
  const request = { name: 'load', payload: Buffer.alloc(0), ...(filter && { filter }), ...rest }
  const records: MemberQueryRecord[] = []
  for await (const record of asking(request, signal ?? new AbortController().signal)) {
    records.push(record)
  }
  const end = records.at(-1)
  const answers = records.flatMap((one) =>
    one.type === 'answer' ? [`${one.name} ${Buffer.from(one.payload)}`] : [],
  )
  const silent = end?.type === 'end' ? end.silent.map(({ name }) => name) : undefined
  return { answers, end, silent, requests, left }
}
