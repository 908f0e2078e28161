import type { Member } from '../../cluster/catalog/member.ts'
import { createFeed } from '../../lib/feed.ts'
import type { Logger } from '../../lib/log.ts'
import { toPayloadFields } from '../../lib/strings.ts'
import { contentHash, eventId } from './event-id.ts'
import { type JournalEntry, openJournal, readJournal } from './journal.ts'
import type { EventHistory, EventRecord, HandlerResult, NodeEvent, RawEvent } from './types.ts'

const MAX_EVENTS = 1_000
/** Measured as JSON. Plain Serf agents may send larger events than Serfnode does. */
const MAX_BYTES = 2 * 1024 * 1024
/** Serf replays the events of its last 512 clock ticks, and a tick may have several. */
const MAX_SEEN_IDS = 4_096
const MAX_RESULTS_PER_EVENT = 32

type EventHistoryOptions = {
  /** The journal's file. Without it the history is kept in memory only. */
  path?: string
  log: Logger
  now?: () => number
}

export type WritableEventHistory = EventHistory & {
  /** Numbers and records an event. Call it before anything acts on the event. */
  add<H extends RawEvent>(
    raw: H,
    source?: { origin?: string; via?: string },
  ): H & Pick<NodeEvent, 'id' | 'index' | 'time'>
  /** Whether a user event or query with this id was added before. */
  hasSeen(id: string): boolean
  hasStarted(): boolean
  /** The greatest Lamport time of a user event, 0 before the first. */
  newest(): number
  /** The members as the latest member events reported them, by id. */
  reportedMembers(): ReadonlyMap<string, Member>
  addResult(id: string, by: HandlerResult): void
  /** Call it when every Serf of the cluster counts from 1 again, so that new events reuse ids. */
  resetClock(): void
  close(): void
}

type SizedRecord = { record: EventRecord; bytes: number }

/** The node's most recent events, which survive restarts of its agent. */
export const createEventHistory = ({
  path,
  log,
  now = Date.now,
}: EventHistoryOptions): WritableEventHistory => {
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  const seen = new Set<string>()
  const members = new Map<string, Member>()
  let records: SizedRecord[] = []
  let totalBytes = 0
  let last = 0
  let started = false
  let newest = 0
  /** The index of the last event before Serf's clock was reset. */
  let resetAfter = 0

  const markSeen = (id: string): void => {
    seen.add(id)
    if (seen.size <= MAX_SEEN_IDS) return
    for (const oldest of seen) {
      seen.delete(oldest)
      return
    }
  }
  const append = (record: EventRecord): void => {
    const bytes = JSON.stringify(record).length
    records.push({ record, bytes })
    totalBytes += bytes
    last = record.index
    if (record.type === 'start') started = true
    if (record.index > resetAfter) {
      if (record.type === 'user') newest = Math.max(newest, record.ltime ?? 0)
      if (record.type === 'user' || record.type === 'query') markSeen(record.id)
    }
    trim()
  }
  const trim = (): void => {
    let dropCount = 0
    while (
      records.length - dropCount > MAX_EVENTS ||
      (totalBytes > MAX_BYTES && dropCount < records.length - 1)
    ) {
      totalBytes -= records[dropCount++]!.bytes
    }
    if (dropCount > 0) records = records.slice(dropCount)
  }
  const attachResult = (
    id: string,
    index: number | undefined,
    result: HandlerResult,
  ): EventRecord | undefined => {
    const position = records.findLastIndex(
      ({ record }) => record.id === id && (index === undefined || record.index === index),
    )
    const entry = records[position]
    if (!entry || entry.record.handled.length >= MAX_RESULTS_PER_EVENT) return undefined
    const record = { ...entry.record, handled: [...entry.record.handled, result] }
    const addedBytes = JSON.stringify(result).length + 1
    records[position] = { record, bytes: entry.bytes + addedBytes }
    totalBytes += addedBytes
    trim()
    return record
  }
  const updateMembers = (changed: readonly Member[] = [], gone: readonly string[] = []): void => {
    for (const member of changed) members.set(member.id, member)
    for (const id of gone) members.delete(id)
  }
  const replay = (entry: JournalEntry): void => {
    if (entry.kind === 'handled') attachResult(entry.id, entry.index, entry.handled)
    if (entry.kind === 'event') {
      append(entry.record)
      updateMembers(entry.members, entry.gone)
    }
    if (entry.kind === 'clock') {
      resetAfter = entry.after
      newest = 0
      seen.clear()
    }
    if (entry.kind === 'state') {
      last = entry.last
      started = entry.started
      newest = entry.newest
      for (const id of entry.seen) markSeen(id)
      updateMembers(entry.members)
    }
  }
  const compacted = (): JournalEntry[] => {
    const state = { last: records[0] ? records[0].record.index - 1 : last, started, newest }
    return [
      { kind: 'clock', after: resetAfter },
      { kind: 'state', ...state, seen: [...seen], members: [...members.values()] },
      ...records.map(({ record }): JournalEntry => ({ kind: 'event', record })),
    ]
  }
  if (path !== undefined) for (const entry of readJournal(path, log)) replay(entry)
  const journal = path === undefined ? undefined : openJournal({ path, compacted, log, now })

  return {
    get last() {
      return last
    },
    since: (index, limit = MAX_EVENTS) => {
      // Indexes have no gaps, so the position can be computed.
      const first = records[0]?.record.index ?? 0
      const from = Math.max(0, index + 1 - first)
      return records.slice(from, from + limit).map(({ record }) => record)
    },
    changes: (signal) => feed.read(signal),
    add: (raw, source) => {
      const index = last + 1
      const event = {
        ...raw,
        id: toEventId(raw, index),
        index,
        time: new Date(now()).toISOString(),
      }
      const record = toEventRecord(event, source)
      append(record)
      const changes = memberChanges(raw)
      updateMembers(changes.members, changes.gone)
      journal?.append({ kind: 'event', record, ...changes })
      feed.publish(['changed'])
      return event
    },
    hasSeen: (id) => seen.has(id),
    hasStarted: () => started,
    newest: () => newest,
    reportedMembers: () => members,
    addResult: (id, result) => {
      const record = attachResult(id, undefined, result)
      if (!record) return
      journal?.append({ kind: 'handled', index: record.index, id, handled: result })
      feed.publish(['changed'])
    },
    resetClock: () => {
      const entry = { kind: 'clock', after: last } as const
      replay(entry)
      journal?.append(entry)
    },
    close: () => journal?.close(),
  }
}

const toEventId = (raw: RawEvent, index: number): string =>
  'payload' in raw ? eventId(raw.ltime, contentHash(raw.name, raw.payload)) : `${raw.type}-${index}`

const memberChanges = (raw: RawEvent): { members?: readonly Member[]; gone?: string[] } => {
  if (!('members' in raw)) return {}
  // A partition is this node's own view, and changes no member.
  if (raw.type === 'split' || raw.type === 'healed') return {}
  if (raw.type !== 'member-reap') return { members: raw.members }
  return { gone: raw.members.map(({ id }) => id) }
}

/** A record lists at most so many members or subjects, since a whole cluster may change at once. */
const MAX_ITEMS_PER_RECORD = 100

const toEventRecord = (
  event: NodeEvent,
  source: { origin?: string; via?: string } = {},
): EventRecord => {
  const { index, id, time, type } = event
  return { index, id, time, type, ...recordDetails(event), ...source, handled: [] }
}

const recordDetails = (event: RawEvent): Partial<EventRecord> => {
  if ('members' in event) {
    const more_members = event.members.length - MAX_ITEMS_PER_RECORD
    const members = event.members
      .slice(0, MAX_ITEMS_PER_RECORD)
      .map(({ id, name, role, addr, status }) => ({ id, name, role, addr, status }))
    return { members, ...(more_members > 0 && { more_members }) }
  }
  if ('subjects' in event) {
    const more_subjects = event.subjects.length - MAX_ITEMS_PER_RECORD
    const subjects = event.subjects.slice(0, MAX_ITEMS_PER_RECORD)
    return { subjects, ...(more_subjects > 0 && { more_subjects }) }
  }
  if (!('payload' in event)) return {}
  const { name, ltime, payload } = event
  const large = event.type === 'user' ? event.large : undefined
  if (!large) return { name, ltime, ...toPayloadFields(payload) }
  return { name, ltime, payload_bytes: large.bytes, payload_digest: large.digest }
}
