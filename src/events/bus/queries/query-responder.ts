import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { maxAnswerBytes } from '../limits.ts'
import type { EventHandlers, HandlerResult, NodeQuery, QueryEvent } from '../types.ts'
import {
  answerBuiltinQuery,
  isBuiltinQuery,
  isPortChunkQuery,
  type LocalNodeInfo,
  queriedRole,
} from './builtin-queries.ts'

/** An empty response, which tells the sender not to wait for this node. */
const NO_ANSWER = new Uint8Array(0)

const MAX_CACHED_ANSWERS = 256
/** Queries of one Lamport time arrive within seconds. A restarted Serf reuses the same times. */
const SAME_TICK_MS = 10_000

type QueryResponderOptions = {
  localNode(): LocalNodeInfo
  answer: EventHandlers['answer']
  respond(serfId: number, payload: Uint8Array): Promise<void>
  /** Records a query in the history; undefined if it was received before. */
  recordQuery(query: QueryEvent): NodeQuery | undefined
  onHandled(id: string, result: HandlerResult): void
  log: Logger
  signal: AbortSignal
  /** A monotonic clock, in milliseconds. */
  now?: () => number
}

/**
 * Responds to every query: with a built-in answer, a handler's answer, or at once with zero bytes.
 * Only a built-in query for another role gets no response, as in 2015, because plain Serf clients
 * would count an empty one as an answer.
 */
export const createQueryResponder = (options: QueryResponderOptions) => {
  const { localNode, answer, respond, recordQuery, onHandled, log, signal } = options
  const { now = () => performance.now() } = options
  // Identical queries from two members at the same Lamport time share one run of the handler.
  const answers = new Map<string, { at: number; response: Promise<Uint8Array> }>()

  const askHandlers = async (query: NodeQuery): Promise<Uint8Array> => {
    const { id, name } = query
    try {
      const payload = (await answer(query, signal)) ?? NO_ANSWER
      const limit = maxAnswerBytes(localNode().id)
      if (payload.length <= limit) return payload
      const facts = { query: name, id, bytes: payload.length, limit }
      log.warn(facts, 'the answer to a query is too long for serf: sent an empty answer')
    } catch (error) {
      log.warn({ query: name, id, error: describeError(error) }, 'could not handle a query')
    }
    return NO_ANSWER
  }
  const computeResponse = (query: QueryEvent, key: string): Promise<Uint8Array> => {
    const { name } = query
    const text = Buffer.from(query.payload).toString()
    const builtinText = answerBuiltinQuery(name, text, localNode())
    const builtin = builtinText === undefined ? NO_ANSWER : Buffer.from(builtinText)
    if (isPortChunkQuery(name, text)) return Promise.resolve(builtin)
    const cached = answers.get(key)
    if (cached && now() - cached.at < SAME_TICK_MS) return cached.response
    const recorded = recordQuery(query)
    if (!recorded) return Promise.resolve(builtin)
    const isBuiltin = isBuiltinQuery(name)
    if (isBuiltin) onHandled(recorded.id, { handler: 'serfnode', outcome: 'ok', ms: 0 })
    const response = isBuiltin ? Promise.resolve(builtin) : askHandlers(recorded)
    answers.set(key, { at: now(), response })
    const [oldest] = answers.keys()
    if (answers.size > MAX_CACHED_ANSWERS && oldest !== undefined) answers.delete(oldest)
    return response
  }

  return async (query: QueryEvent, key: string): Promise<void> => {
    const role = queriedRole(query.name, Buffer.from(query.payload).toString())
    if (role !== undefined && role !== localNode().role) return
    try {
      await respond(query.serfId, await computeResponse(query, key))
    } catch (error) {
      if (signal.aborted) return
      log.warn({ query: query.name, error: describeError(error) }, 'could not answer a query')
    }
  }
}
