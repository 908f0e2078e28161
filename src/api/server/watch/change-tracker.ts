import { OutputError } from '../../../cluster/outputs/output.ts'
import { createSlots } from '../concurrency-limits.ts'
import type { NodeApi, NodeView } from '../node-api.ts'
import { type CatalogJournal, createJournal } from './journal.ts'
import { createNotifier, type Notifier } from './notifier.ts'

/** What can be watched: it has an index, which is another one after each change. */
export type WatchTopic = 'catalog' | 'node' | 'events'

/** The moving side of the node, shared by all requests. */
export type ChangeTracker = {
  /**
   * Where `what` is now: `<life>.<letter><number>`. The life makes an index of a former agent, or of
   * a former node for events, differ from all of this one.
   */
  index(what: WatchTopic): string
  /** Resolves when `what` is not at `index` (any more), after `ms`, or on abort. */
  leaves(what: WatchTopic, index: string, ms: number, signal: AbortSignal): Promise<void>
  /** The index at a version of the catalog. */
  catalogIndex(version: number): string
  /** The index at an event of this number. */
  eventIndex(number: number): string
  /** The number of an event's index; undefined when it is none of this node's life. */
  eventOf(index: string): number | undefined
  /** The version in a catalog's index; undefined when it is none of this agent's life. */
  versionOf(index: string): number | undefined
  /**
   * Queries are answered by the whole cluster, each log that is read is one of the engine's, what is
   * handed on costs another node as much, and large payloads are held in memory. Slow readers of one
   * kind keep only their like waiting.
   */
  hold: Readonly<Record<LimitedOperation, (signal: AbortSignal) => void>>
  journal: CatalogJournal
  pulse: Notifier
  /** Keeps all this up to date until `signal` aborts; throws when a source ends. */
  run(signal: AbortSignal): Promise<void>
}

/**
 * `raise`: a large event; `body`: a large payload, for a child, here or at another node; `nodeBody`: one
 * for a node that has to hear it; `farLog`: for other nodes.
 */
export type LimitedOperation = 'query' | 'log' | 'farLog' | 'handOn' | 'raise' | 'body' | 'nodeBody'

type Source = { changes(signal: AbortSignal): AsyncIterable<unknown> }

const QUERIES_AT_ONCE = 16
const LOGS_AT_ONCE = 32
const HANDED_ON_AT_ONCE = 64
const BODIES_AT_ONCE = 4

const LETTERS = { catalog: 'c', node: 'n', events: 'e' } as const

export const createChangeTracker = (api: NodeApi): ChangeTracker => {
  const pulse = createNotifier()
  const catalogIndex = (version: number): string => `${api.life}.c${version}`
  const journal = createJournal(api.catalog.snapshot, catalogIndex)
  let status: NodeView | undefined
  let statuses = 0
  const nodeLife = (): string => api.node.status().id.slice(-6)
  const eventIndex = (number: number): string => `${nodeLife()}.e${number}`

  const index = (what: WatchTopic): string => {
    if (what === 'catalog') return catalogIndex(api.catalog.snapshot().version)
    if (what === 'events') return eventIndex(api.events.history.last)
    const now = api.node.status()
    if (now !== status) statuses++
    status = now
    return `${api.life}.n${statuses}`
  }
  const numberOf = (given: string, what: WatchTopic, life: string): number | undefined => {
    const prefix = `${life}.${LETTERS[what]}`
    const digits = given.startsWith(prefix) ? given.slice(prefix.length) : ''
    return /^\d{1,15}$/.test(digits) ? Number(digits) : undefined
  }
  const follow = async (source: Source, signal: AbortSignal): Promise<void> => {
    for await (const _ of source.changes(signal)) {
      journal.look()
      pulse.ring()
    }
    if (!signal.aborted) throw new OutputError('catalog-ended', 'serve http: no more changes')
  }

  return {
    index,
    hold: {
      query: createSlots(QUERIES_AT_ONCE, 'queries'),
      log: createSlots(LOGS_AT_ONCE, 'readers of logs'),
      farLog: createSlots(LOGS_AT_ONCE, 'readers of logs from other nodes'),
      handOn: createSlots(HANDED_ON_AT_ONCE, 'requests to other nodes'),
      raise: createSlots(BODIES_AT_ONCE, 'large events'),
      body: createSlots(BODIES_AT_ONCE, 'large payloads'),
      nodeBody: createSlots(BODIES_AT_ONCE, 'large payloads for other nodes'),
    },
    journal,
    pulse,
    catalogIndex,
    eventIndex,
    eventOf: (given) => numberOf(given, 'events', nodeLife()),
    versionOf: (given) => numberOf(given, 'catalog', api.life),
    leaves: async (what, given, ms, signal) => {
      const until = performance.now() + ms
      while (index(what) === given && !signal.aborted) {
        const left = until - performance.now()
        if (left <= 0) return
        await pulse.next(left, signal)
      }
    },
    run: async (signal) => {
      const sources: Source[] = [api.catalog, api.node, api.events.history]
      await Promise.all(sources.map((source) => follow(source, signal)))
    },
  }
}
