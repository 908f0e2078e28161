import { stripVTControlCharacters } from 'node:util'
import * as v from 'valibot'
import { NodeError } from '../../connect/api/node-error.ts'
import { createLogCursor, type LogCursor } from '../../drivers/docker/log-cursor.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { isAlive } from '../cluster-data.ts'
import { connectMember, DashboardError } from '../link.ts'
import { byOwnProblem } from '../model/impact.ts'
import { toRootCause } from '../plain-text.ts'
import { byTime, type DashboardItem, type DashboardLogLine } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'
import { LogLineSchema } from './schemas.ts'
import { childController } from './watch.ts'

/** As many as the page keeps, so that it has no gap after an interruption. */
const TAIL_LINES = 500
const SEARCH_TAIL_LINES = 5_000
/** Above this rate only the newest lines are read, once a second, to spare the node. */
const MAX_LINES_PER_SECOND = 500
const RETRY_MS = 1_000
const BATCH_INTERVAL_MS = 200
const MAX_LINE_LENGTH = 2_000
const MAX_MERGED_REPLICAS = 10

const LIMIT_NOTE = `Only ${MAX_MERGED_REPLICAS} replicas are shown here. The command logs shows all of them.`
const FLOOD_NOTE = `More than ${MAX_LINES_PER_SECOND} lines a second: some are left out here. The command logs shows all of them.`

/** The agent logs JSON, which is reformatted with the message first. A node's other programs log text. */
const formatNodeLine = (line: string): string => {
  try {
    const { level, msg, time: _, ...rest } = JSON.parse(line)
    const fields = Object.entries(rest).map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    return msg ? [level, msg, ...fields].join('  ') : line
  } catch {
    return line
  }
}

type LogRequest = { id: string; search: string }

/** The cursors are by item and host, whose clock the lines have. They outlast a node and its link. */
type LogReading = LogRequest & { cursors: Map<string, LogCursor> }

/** Returns the lines that have arrived since its last call. */
type LogReader = () => DashboardLogLine[]

/** Yields an item's log in batches, across restarts and moves. `search` filters the lines. */
export async function* followLog(
  cluster: ClusterMonitor,
  request: LogRequest,
  signal: AbortSignal,
): AsyncGenerator<DashboardLogLine[]> {
  const open = request.id.startsWith('service/') ? openMergedLog : openLog
  const read = open(cluster, { ...request, cursors: new Map() }, signal)
  for (; !signal.aborted; await pause(BATCH_INTERVAL_MS, signal)) {
    const lines = read()
    if (lines.length > 0) yield lines
  }
}

/** Follows the replicas of a service as they come and go. Failing ones are taken first. */
const openMergedLog = (
  cluster: ClusterMonitor,
  reading: LogReading,
  signal: AbortSignal,
): LogReader => {
  const readers = new Map<string, { replica: string; read: LogReader; stop(): void }>()
  let hasNotedLimit = false
  return () => {
    const lines = [...readers.values()]
      .flatMap(({ replica, read }) => read().map((line) => ({ ...line, replica })))
      .sort(byTime)
      .slice(-MAX_LINES_PER_SECOND)
    const parts = cluster.current().model?.items.get(reading.id)?.parts ?? []
    for (const [partId, { stop }] of readers) {
      if (parts.includes(partId)) continue
      stop()
      readers.delete(partId)
    }
    const unread = parts
      .map(cluster.item)
      .filter((part) => part.source && !readers.has(part.id))
      .sort(byOwnProblem)
    for (const part of unread.splice(0, MAX_MERGED_REPLICAS - readers.size)) {
      const controller = childController(signal)
      // The replicas of a global service may share a number.
      const suffix = part.id.split('/').length > 4 ? `@${part.where}` : ''
      readers.set(part.id, {
        replica: `${part.name.split('/').at(-1)}${suffix}`,
        read: openLog(cluster, { ...reading, id: part.id }, controller.signal),
        stop: () => controller.abort(),
      })
    }
    if (unread.length === 0 || hasNotedLimit) return lines
    hasNotedLimit = true
    return [...lines, { time: new Date().toISOString(), stream: 'note', line: LIMIT_NOTE }]
  }
}

/** Reads on each host that has had the item: after a move, the old container still has things to say. */
const openLog = (
  cluster: ClusterMonitor,
  { id, search, cursors }: LogReading,
  signal: AbortSignal,
): LogReader => {
  const batch: DashboardLogLine[] = []
  let lastNote = ''
  let isFlooded = false
  const streams = new Map<string | undefined, { member: string; controller: AbortController }>()

  const note = (line: string, time = new Date().toISOString()): void => {
    if (line !== lastNote) batch.push({ time, stream: 'note', line })
    lastNote = line
  }

  const read = async (item: DashboardItem, until: AbortSignal): Promise<void> => {
    const client = connectMember(cluster.link(), {
      target: cluster.sourceMember(item),
      signal: until,
    })
    const key = `${id} ${item.where}`
    const cursor = cursors.get(key) ?? createLogCursor()
    cursors.set(key, cursor)
    const tail = search && !isFlooded ? SEARCH_TAIL_LINES : TAIL_LINES
    const child = item.source?.child
    const isNew = cursor.resume()
    // The rate is measured by the lines' timestamps, because a busy node delivers a flood slowly.
    let [second, countInSecond, total] = ['', 0, 0]
    isFlooded = false
    for await (const entry of client.logs(child, { tail, follow: true })) {
      if (!v.is(LogLineSchema, entry)) return
      countInSecond = entry.time.startsWith(second) ? countInSecond + 1 : 1
      second = entry.time.slice(0, 19)
      isFlooded = ++total > tail && countInSecond > MAX_LINES_PER_SECOND
      if (isFlooded) return note(FLOOD_NOTE, entry.time)
      if (!isNew(entry)) continue
      const line = stripVTControlCharacters(child ? entry.line : formatNodeLine(entry.line))
      if (!line.toLowerCase().includes(search.toLowerCase())) continue
      lastNote = ''
      const shown = line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line
      batch.push({ time: entry.time, stream: entry.stream, line: shown })
    }
  }

  const open = async (): Promise<void> => {
    const item = cluster.item(id)
    if (streams.has(item.where)) return
    const controller = childController(signal)
    streams.set(item.where, { member: item.source?.member ?? '', controller })
    await read(item, controller.signal).finally(() => {
      controller.abort()
      streams.delete(item.where)
    })
  }

  const onError = (error: unknown): void => {
    // A lost link is reported in the summary.
    const hasReason =
      error instanceof DashboardError || (error instanceof NodeError && error.failure.status > 0)
    if (hasReason && cluster.current().lost === undefined)
      note(`The log is unavailable: ${toRootCause(describeError(error))}`)
  }

  const keepOpen = async (): Promise<void> => {
    for (; !signal.aborted; await pause(RETRY_MS, signal)) void open().catch(onError)
  }

  void keepOpen()
  return () => {
    // The stream from a host that has died never ends by itself.
    for (const { member, controller } of streams.values())
      if (!cluster.data.members.some((it) => it.id === member && isAlive(it))) controller.abort()
    return batch.splice(0).sort(byTime).slice(-MAX_LINES_PER_SECOND)
  }
}
