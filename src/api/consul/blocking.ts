// Blocking queries. README.md explains the indexes.
import { createTimeoutSignal } from '../../lib/async.ts'
import type { ChangeSource } from '../server/node-api.ts'

export type ConsulAnswer = { status: number; type?: string; body: Buffer }

type IndexedAnswer = ConsulAnswer & { index: number }

export type BlockingRequest = {
  /** Equal for requests that have the same answer. */
  key: string
  /** Returns a value that stays identical for as long as the answer cannot have changed. */
  version(): unknown
  render(): ConsulAnswer
  source: ChangeSource
  index: number
  waitMs: number
  signal: AbortSignal
}

/** A request that was dropped gets a new index, which only makes its client ask again. */
const MAX_REQUESTS = 4_096
const MAX_BYTES = 32 * 1024 * 1024

export const createBlockingQueries = (now: () => number = Date.now) => {
  /** The least recently used comes first. */
  const answers = new Map<string, { version: unknown; answer: IndexedAnswer }>()
  let bytes = 0
  let lastIndex = 0

  const forget = (key: string): void => {
    bytes -= answers.get(key)?.answer.body.length ?? 0
    answers.delete(key)
  }

  const read = ({ key, version: readVersion, render }: BlockingRequest): IndexedAnswer => {
    const [known, version] = [answers.get(key), readVersion()]
    if (known && known.version === version) return known.answer
    const next = render()
    const isSame = known?.answer.status === next.status && known.answer.body.equals(next.body)
    if (!isSame) lastIndex = Math.max(lastIndex + 1, now())
    const answer = known && isSame ? known.answer : { ...next, index: lastIndex }
    forget(key)
    for (const oldest of answers.keys()) {
      if (answers.size < MAX_REQUESTS && bytes < MAX_BYTES) break
      forget(oldest)
    }
    answers.set(key, { version, answer })
    bytes += answer.body.length
    return answer
  }

  /** Resolves when the answer's index differs from the request's, after its time, or on abort. */
  return async (request: BlockingRequest): Promise<IndexedAnswer> => {
    let answer = read(request)
    if (answer.index !== request.index) return answer
    const timeout = createTimeoutSignal(request.signal, request.waitMs, () => 'timeout')
    try {
      for await (const _ of request.source.changes(timeout.signal)) {
        answer = read(request)
        if (answer.index !== request.index) break
      }
      return answer
    } finally {
      timeout.end()
    }
  }
}

export const jsonAnswer = (value: unknown): ConsulAnswer => ({
  status: 200,
  type: 'application/json',
  body: Buffer.from(JSON.stringify(value)),
})
