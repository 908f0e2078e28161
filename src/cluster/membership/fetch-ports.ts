import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { IncompletePorts, Ports } from '../catalog/catalog.ts'
import { verifyPorts } from '../catalog/more-ports.ts'
import { encodeChunkRequest, parsePortChunk } from '../catalog/port-chunks.ts'

export type FetchPortsOptions = {
  self: string
  /** The services of current members whose ports are not all known. */
  listIncomplete(): readonly IncompletePorts[]
  /** Yields at least once for each change of those, until the signal aborts. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
  /** Sends the query `ports` to one member. Returns undefined if it does not answer in time. */
  query(id: string, payload: string, signal: AbortSignal): Promise<Uint8Array | undefined>
  completePorts(incomplete: IncompletePorts, ports: Ports): void
  /** The number of nodes that may be querying at the same time. */
  members(): number
  /** Called when ports cannot be fetched, and with undefined once none are missing. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  random?: () => number
  wait?: (ms: number, signal: AbortSignal) => Promise<void>
}

/**
 * The average delay before each query. A query is gossiped to every member, and each retransmits it
 * several times, more often in a larger cluster. With default settings, gossip carries 33 queries
 * per second among 9 nodes, 17 among 99 and 11 among 999. This delay uses three quarters of that
 * when all nodes query at once. Above that rate, queries and events are late and answers are lost.
 */
const queryPauseMs = (members: number): number => 40 * members * Math.ceil(Math.log10(members + 1))

/** Silence may be one lost packet, whereas a wrong answer will probably be wrong again. */
const NO_ANSWER_BACKOFF = { firstMs: 1_000, maxMs: 60_000 }
const WRONG_ANSWER_BACKOFF = { firstMs: 30_000, maxMs: 600_000 }
const ATTEMPTS_BEFORE_WARNING = 3

const NO_ANSWER = 'it does not answer the query "ports"'
const WRONG_ANSWER = 'its answer does not match its tags'

/** Fetches the ports that did not fit into other members' tags, until the signal aborts. */
export const fetchPorts = async (options: FetchPortsOptions): Promise<void> => {
  const { query, self, members, log, signal, random = Math.random, wait = pause } = options
  const waitTurn = createThrottle(() => queryPauseMs(members()) * 2 * random(), wait)
  const problems = createProblemSummary(options.onProblem)
  const tasks = new Map<string, { digest: string; stop: AbortController }>()

  const update = (): void => {
    const pending = new Map(
      options.listIncomplete().map((incomplete) => [incomplete.id, incomplete]),
    )
    for (const [id, { digest, stop }] of tasks) {
      if (pending.get(id)?.digest === digest) continue
      stop.abort()
      tasks.delete(id)
      problems.set(id, undefined)
    }
    for (const incomplete of pending.values()) {
      if (tasks.has(incomplete.id)) continue
      const stop = new AbortController()
      tasks.set(incomplete.id, { digest: incomplete.digest, stop })
      void fetchFromMember(incomplete, stop.signal)
    }
  }

  const fetchFromMember = async (
    incomplete: IncompletePorts,
    until: AbortSignal,
  ): Promise<void> => {
    const { id, count } = incomplete
    const startedAt = performance.now()
    const reported = new Set<string>()
    const progress = { code: '', from: 0 }
    for (let tries = 1; !until.aborted; tries++) {
      const result = await fetchRemainingChunks(incomplete, progress, {
        self,
        query,
        waitTurn,
        signal: until,
      })
      if (until.aborted) return
      if ('ports' in result) {
        options.completePorts(incomplete, result.ports)
        const fields = { id, ports: count, ms: Math.round(performance.now() - startedAt) }
        return id === self ? undefined : log.info(fields, 'received the ports of a member')
      }
      log.debug({ id, tries, problem: result.problem }, 'could not get the ports of a member')
      const isWrong = result.problem === WRONG_ANSWER
      if ((isWrong || tries >= ATTEMPTS_BEFORE_WARNING) && !reported.has(result.problem)) {
        reported.add(result.problem)
        const problem = `some ports of ${id} are not known: ${result.problem}; trying again`
        log.warn({ id }, problem)
        problems.set(id, problem)
      }
      await wait(
        backoffMs(tries - 1, isWrong ? WRONG_ANSWER_BACKOFF : NO_ANSWER_BACKOFF, random),
        until,
      )
    }
  }

  // Subscribe before the first update, so that no change in between is missed.
  const changed = options.changes(signal)
  try {
    update()
    for await (const _ of changed) update()
  } finally {
    for (const { stop } of tasks.values()) stop.abort()
  }
}

type ChunkFetchContext = Pick<FetchPortsOptions, 'self' | 'query' | 'signal'> & {
  waitTurn(signal: AbortSignal): Promise<void>
}

/**
 * Fetches the remaining chunks of a member's ports, one query each. `progress` keeps the chunks
 * received so far if an answer is lost. Never throws.
 */
const fetchRemainingChunks = async (
  incomplete: IncompletePorts,
  progress: { code: string; from: number },
  { self, query, waitTurn, signal }: ChunkFetchContext,
): Promise<{ ports: Ports } | { problem: string }> => {
  try {
    for (;;) {
      if (incomplete.id !== self) await waitTurn(signal)
      if (signal.aborted) return { problem: NO_ANSWER }
      const payload = encodeChunkRequest({ digest: incomplete.digest, from: progress.from })
      const answer = await query(incomplete.id, payload, signal)
      if (!answer) return { problem: NO_ANSWER }
      const chunk = parsePortChunk(answer, progress.from)
      if (chunk) progress.code += chunk.code
      if (chunk?.next !== undefined) {
        progress.from = chunk.next
        continue
      }
      const ports = chunk && verifyPorts(incomplete, progress.code)
      if (ports) return { ports }
      Object.assign(progress, { code: '', from: 0 })
      return { problem: WRONG_ANSWER }
    }
  } catch (error) {
    return { problem: describeError(error) }
  }
}

/** Combines the problems of all members into one message. */
const createProblemSummary = (onProblem: (problem: string | undefined) => void) => {
  const problems = new Map<string, string>()
  return {
    set: (id: string, problem: string | undefined): void => {
      const previousSize = problems.size
      if (problem === undefined) problems.delete(id)
      else problems.set(id, problem)
      if (problem === undefined && problems.size === previousSize) return
      const [first] = problems.values()
      onProblem(
        problems.size > 1 ? `${first} (other members affected: ${problems.size - 1})` : first,
      )
    },
  }
}

/**
 * Lets callers proceed one at a time, each `waitMs` after the previous one. A caller that aborts
 * gives up its turn at once.
 */
const createThrottle = (
  waitMs: () => number,
  wait: (ms: number, signal: AbortSignal) => Promise<void>,
): ((signal: AbortSignal) => Promise<void>) => {
  let last: Promise<void> = Promise.resolve()
  return (signal) => {
    last = last.then(() => (signal.aborted ? undefined : wait(waitMs(), signal)))
    return last
  }
}
