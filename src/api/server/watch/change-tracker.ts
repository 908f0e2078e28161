// Gives each watchable resource an index that changes with it, and wakes the long polls and streams
// that wait for a change. One tracker is shared by all requests.
import { OutputError } from '../../../cluster/outputs/output.ts'
import type { ChangeSource, NodeApi, NodeView } from '../node-api.ts'
import { type CatalogJournal, createJournal } from './journal.ts'
import { createNotifier, type Notifier } from './notifier.ts'

export type WatchTopic = 'catalog' | 'replicas' | 'node' | 'events'

export type ChangeTracker = {
  /**
   * The current index: `<instance>.<letter><number>`. The instance identifies the agent process, or
   * for events the node, so an index from before a restart never equals a current one.
   */
  index(topic: WatchTopic): string
  /** Resolves when the topic's index differs from `index`, after `ms`, or on abort. */
  waitForNewIndex(topic: WatchTopic, index: string, ms: number, signal: AbortSignal): Promise<void>
  catalogIndex(version: number): string
  eventIndex(sequence: number): string
  /** The catalog version in an index; undefined if another agent process issued it. */
  parseCatalogIndex(index: string): number | undefined
  /** The event number in an index; undefined if another node issued it. */
  parseEventIndex(index: string): number | undefined
  journal: CatalogJournal
  notifier: Notifier
  /** Follows the node's changes until `signal` aborts. Throws if a source ends before that. */
  run(signal: AbortSignal): Promise<void>
}

export const createChangeTracker = (api: NodeApi): ChangeTracker => {
  const catalogPrefix = (): string => `${api.instanceId}.c`
  const eventPrefix = (): string => `${api.node.status().id.slice(-6)}.e`
  const catalogIndex = (version: number): string => `${catalogPrefix()}${version}`
  const eventIndex = (sequence: number): string => `${eventPrefix()}${sequence}`
  const notifier = createNotifier()
  const journal = createJournal(api.catalog.snapshot, catalogIndex)
  let lastStatus: NodeView | undefined
  let statusVersion = 0

  const currentIndex = (topic: WatchTopic): string => {
    if (topic === 'catalog') return catalogIndex(api.catalog.snapshot().version)
    if (topic === 'replicas') return `${api.instanceId}.r${api.replicas.snapshot().version}`
    if (topic === 'events') return eventIndex(api.events.history.last)
    const status = api.node.status()
    if (status !== lastStatus) statusVersion++
    lastStatus = status
    return `${api.instanceId}.n${statusVersion}`
  }

  const follow = async (source: ChangeSource, signal: AbortSignal): Promise<void> => {
    for await (const _ of source.changes(signal)) {
      journal.update()
      notifier.notify()
    }
    if (!signal.aborted) throw new OutputError('catalog-ended', 'serve http: a change feed ended')
  }

  return {
    index: currentIndex,
    journal,
    notifier,
    catalogIndex,
    eventIndex,
    parseCatalogIndex: (index) => parseIndex(index, catalogPrefix()),
    parseEventIndex: (index) => parseIndex(index, eventPrefix()),
    waitForNewIndex: async (topic, index, ms, signal) => {
      const deadline = performance.now() + ms
      while (currentIndex(topic) === index && !signal.aborted) {
        const remainingMs = deadline - performance.now()
        if (remainingMs <= 0) return
        await notifier.wait(remainingMs, signal)
      }
    },
    run: async (signal) => {
      const sources: ChangeSource[] = [api.catalog, api.replicas, api.node, api.events.history]
      await Promise.all(sources.map((source) => follow(source, signal)))
    },
  }
}

const parseIndex = (index: string, prefix: string): number | undefined => {
  const digits = index.startsWith(prefix) ? index.slice(prefix.length) : ''
  return /^\d{1,15}$/.test(digits) ? Number(digits) : undefined
}
