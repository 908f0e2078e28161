import { stripVTControlCharacters } from 'node:util'
import { splitStream } from '../../api/client/stream-parsing.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import { DashboardError, decodeUtf8, openResponse } from '../link.ts'
import type { DashboardLogLine } from '../protocol.ts'
import type { ClusterMonitor } from './monitor.ts'
import { isLogLine } from './schemas.ts'
import { childController } from './watch.ts'

const TAIL = 200
const SEARCHED = 5_000
/** With more lines a second, only the newest are read once a second: the node has more important work. */
const FLOOD = 500
const AGAIN_MS = 1_000
const SEND_MS = 200
const LONGEST = 2_000

const LEFT_OUT = `More than ${FLOOD} lines a second: some are left out here. serfnode logs has all.`

/** An agent writes JSON with the message last; other programs of a node write text. */
const inWords = (line: string): string => {
  try {
    const { level, msg, time: _, ...rest } = JSON.parse(line)
    const facts = Object.entries(rest).map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    return msg ? [level, msg, ...facts].join('  ') : line
  } catch {
    return line
  }
}

/** The output of an item in portions, also across restarts and moves. With `search`, only the lines that have it. */
export async function* followLog(
  cluster: ClusterMonitor,
  { id, search }: { id: string; search: string },
  signal: AbortSignal,
): AsyncGenerator<DashboardLogLine[]> {
  let waiting: DashboardLogLine[] = []
  let lastNote = ''
  let reading: { member: string; last: string; end: AbortController } | undefined

  const note = (line: string): void => {
    if (line !== lastNote) waiting.push({ time: new Date().toISOString(), stream: 'note', line })
    lastNote = line
  }

  const readOnce = async (): Promise<void> => {
    const item = cluster.item(id)
    const [of, link] = [cluster.memberOf(item), cluster.link()]
    const before = reading?.member === of.id ? reading.last : ''
    const own = { member: of.id, last: before, end: childController(signal) }
    reading = own
    const tail = search && !before ? SEARCHED : TAIL
    const child = item.source?.child
    const path = `${child ? `/children/${encodeURIComponent(child)}` : ''}/logs?follow=1&tail=${tail}`
    const body = await openResponse(link, path, { of, signal: own.end.signal })
    // By the lines' own times: a busy node hands on a flood slowly.
    let [second, count, all] = ['', 0, 0]
    for await (const text of splitStream(decodeUtf8(body), '\n')) {
      const one: DashboardLogLine = JSON.parse(text)
      if (!isLogLine(one)) return
      count = one.time.startsWith(second) ? count + 1 : 1
      second = one.time.slice(0, 19)
      if (++all > tail && count > FLOOD) return note(LEFT_OUT)
      if (one.time <= before) continue
      own.last = one.time
      const line = stripVTControlCharacters(child ? one.line : inWords(one.line))
      if (!line.toLowerCase().includes(search.toLowerCase())) continue
      lastNote = ''
      waiting.push({ time: one.time, stream: one.stream, line: line.slice(0, LONGEST) })
    }
  }

  const repeat = async (): Promise<void> => {
    for (; !signal.aborted; await pause(AGAIN_MS, signal)) {
      await readOnce().catch((error: unknown) => {
        // A lost link is shown at the top of the page.
        if (error instanceof DashboardError && cluster.now().lost === undefined)
          note(`No log at this time: ${describeError(error)}`)
      })
      reading?.end.abort()
    }
  }

  void repeat()
  for (; !signal.aborted; await pause(SEND_MS, signal)) {
    // A host that has died does not end the stream.
    const member = cluster.now().picture?.items.get(id)?.source?.member
    if (member !== reading?.member) reading?.end.abort()
    const lines = waiting.slice(-FLOOD)
    waiting = []
    if (lines.length > 0) yield lines
  }
}
