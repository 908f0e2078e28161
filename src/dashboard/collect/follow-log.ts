import { stripVTControlCharacters } from 'node:util'
import * as v from 'valibot'
import { NodeError } from '../../connect/api/node-error.ts'
import { createLogCursor, type LogCursor } from '../../connect/log-cursor.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { connectMember, DashboardError } from '../link.ts'
import { byOwnProblem } from '../model/impact.ts'
import { toRootCause } from '../plain-text.ts'
import { byTime, type DashboardLogLine } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'
import { LogLineSchema } from './schemas.ts'
import { childController } from './watch.ts'

const TAIL_LINES = 200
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

/** Returns the lines that have arrived since its last call. */
type LogReader = () => DashboardLogLine[]

/** Yields an item's log in batches, across restarts and moves. `search` filters the lines. */
export async function* followLog(
  cluster: ClusterMonitor,
  request: LogRequest,
  signal: AbortSignal,
): AsyncGenerator<DashboardLogLine[]> {
  const open = request.id.startsWith('service/') ? openMergedLog : openLog
  const read = open(cluster, request, signal)
  for (; !signal.aborted; await pause(BATCH_INTERVAL_MS, signal)) {
    const lines = read()
    if (lines.length > 0) yield lines
  }
}

/** Follows the replicas of a service as they come and go. Failing ones are taken first. */
const openMergedLog = (
  cluster: ClusterMonitor,
  { id, search }: LogRequest,
  signal: AbortSignal,
): LogReader => {
  const readers = new Map<string, { replica: string; read: LogReader; stop(): void }>()
  let hasNotedLimit = false
  return () => {
    const parts = cluster.current().model?.items.get(id)?.parts ?? []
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
        read: openLog(cluster, { id: part.id, search }, controller.signal),
        stop: () => controller.abort(),
      })
    }
    const lines = [...readers.values()]
      .flatMap(({ replica, read }) => read().map((line) => ({ ...line, replica })))
      .sort(byTime)
      .slice(-MAX_LINES_PER_SECOND)
    if (unread.length === 0 || hasNotedLimit) return lines
    hasNotedLimit = true
    return [...lines, { time: new Date().toISOString(), stream: 'note', line: LIMIT_NOTE }]
  }
}

const openLog = (
  cluster: ClusterMonitor,
  { id, search }: LogRequest,
  signal: AbortSignal,
): LogReader => {
  let batch: DashboardLogLine[] = []
  let lastNote = ''
  let reading: { member: string; cursor: LogCursor; controller: AbortController } | undefined

  const note = (line: string, time = new Date().toISOString()): void => {
    if (line !== lastNote) batch.push({ time, stream: 'note', line })
    lastNote = line
  }

  const readOnce = async (): Promise<void> => {
    const item = cluster.item(id)
    const [target, link] = [cluster.sourceMember(item), cluster.link()]
    const cursor = reading?.member === target.id ? reading.cursor : createLogCursor()
    const current = { member: target.id, cursor, controller: childController(signal) }
    reading = current
    const tail = search && !cursor.position() ? SEARCH_TAIL_LINES : TAIL_LINES
    const child = item.source?.child
    const client = connectMember(link, { target, signal: current.controller.signal })
    const isNew = cursor.resume()
    // The rate is measured by the lines' timestamps, because a busy node delivers a flood slowly.
    let [second, countInSecond, total] = ['', 0, 0]
    for await (const entry of client.logs(child, { tail, follow: true })) {
      if (!v.is(LogLineSchema, entry)) return
      countInSecond = entry.time.startsWith(second) ? countInSecond + 1 : 1
      second = entry.time.slice(0, 19)
      if (++total > tail && countInSecond > MAX_LINES_PER_SECOND)
        return note(FLOOD_NOTE, entry.time)
      if (!isNew(entry)) continue
      const line = stripVTControlCharacters(child ? entry.line : formatNodeLine(entry.line))
      if (!line.toLowerCase().includes(search.toLowerCase())) continue
      lastNote = ''
      batch.push({ time: entry.time, stream: entry.stream, line: line.slice(0, MAX_LINE_LENGTH) })
    }
  }

  const readLoop = async (): Promise<void> => {
    for (; !signal.aborted; await pause(RETRY_MS, signal)) {
      await readOnce().catch((error: unknown) => {
        // A lost link is reported in the summary.
        const hasReason =
          error instanceof DashboardError ||
          (error instanceof NodeError && error.failure.status > 0)
        if (hasReason && cluster.current().lost === undefined)
          note(`The log is unavailable: ${toRootCause(describeError(error))}`)
      })
      reading?.controller.abort()
    }
  }

  void readLoop()
  return () => {
    // The stream from a host that has died never ends by itself.
    const member = cluster.current().model?.items.get(id)?.source?.member
    if (member !== reading?.member) reading?.controller.abort()
    const lines = batch.slice(-MAX_LINES_PER_SECOND)
    batch = []
    return lines
  }
}
