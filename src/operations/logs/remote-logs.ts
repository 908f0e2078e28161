import type { NodeClient } from '../../connect/api/node-client.ts'
import { hasApiCode, isRefusal, NodeError } from '../../connect/api/node-error.ts'
import { createLogCursor } from '../../drivers/docker/log-cursor.ts'
import { CommandError } from '../../lib/command-error.ts'
import { pause } from '../../lib/time.ts'
import {
  type LogRange,
  type LogSink,
  printLogs,
  type SourcedLine,
} from '../../runtime/logs/read-logs.ts'
import type { LogSource } from './sources.ts'

/** Without `tail`, there are as many lines as the API returns. */
type RemoteLogsOptions = LogRange & {
  node: string
  /** The node's name in text output. */
  machine: string
  /** Only this child; absent for the node itself and all its children. */
  child?: string | undefined
  follow: boolean
  /** Reaches the node after its restart too, which gives it another id. */
  byName: NodeClient
  /** A followed log is interrupted, and is opened again until that works. */
  onPause(error: NodeError): void
  signal: AbortSignal
}

const MAX_LINES = 9_999
const RETRY_MS = 1_000

type SourcedLogLine = SourcedLine<LogSource>

/** Prints the logs of another node. Rejects with CommandError. */
export const printRemoteLogs = async (
  remote: NodeClient,
  options: RemoteLogsOptions,
  printer: LogSink<LogSource>,
): Promise<void> => {
  const { node, machine, child: onlyChild, follow, tail = MAX_LINES, signal } = options
  const { children } = await remote.get('/v1/children')
  const names = onlyChild === undefined ? children.map(({ name }) => name) : [onlyChild]
  const nodeSource = { containerId: '', node, machine }
  const sources: LogSource[] = [
    ...(onlyChild === undefined ? [nodeSource] : []),
    ...names.map((child) => ({ ...nodeSource, child })),
  ]
  const { since = 0, until = Number.POSITIVE_INFINITY } = options
  const isInPeriod = (line: SourcedLogLine): boolean => {
    const time = Date.parse(line.time) / 1000
    return !(time < since || time > until)
  }
  const limit = Math.min(tail, MAX_LINES)
  if (follow) {
    for (const source of sources) printer.announce(source)
    const printFollowed = async (source: LogSource): Promise<void> => {
      for await (const line of followRemoteLog(remote, source, { ...options, tail: limit }))
        if (isInPeriod(line)) await printer.print([line])
    }
    await Promise.all(sources.map(printFollowed))
    return
  }
  // Read everything before printing: the remote node disconnects a reader that stalls.
  const read = async (source: LogSource) => {
    const lines: SourcedLogLine[] = []
    try {
      for await (const line of readLines(remote, source, { tail: limit })) lines.push(line)
    } catch (error) {
      if (onlyChild !== undefined || !hasNoContainer(error)) throw error
    }
    return { source, lines: lines.filter(isInPeriod) }
  }
  await printLogs(await Promise.all(sources.map(read)), {}, printer, signal)
}

/** Follows a log across restarts of its node. */
async function* followRemoteLog(
  remote: NodeClient,
  source: LogSource,
  { tail, byName, onPause, signal }: RemoteLogsOptions & { tail: number },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  const cursor = createLogCursor()
  let [client, isPaused] = [remote, false]
  for (; !signal.aborted; await pause(RETRY_MS, signal)) {
    // A log that is opened again begins with lines that were already printed.
    const query = { tail: cursor.position() ? MAX_LINES : tail, follow: true }
    const isNew = cursor.resume()
    try {
      for await (const line of readLines(client, source, query)) {
        isPaused = false
        if (isNew(line)) yield line
      }
    } catch (error) {
      if (hasNoContainer(error)) continue
      if (!(error instanceof NodeError) || (client === remote && isRefusal(error))) throw error
      if (!isPaused) onPause(error)
      isPaused = true
    }
    client = byName
  }
}

async function* readLines(
  remote: NodeClient,
  source: LogSource,
  query: { tail: number; follow?: boolean },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  for await (const record of remote.logs(source.child, query)) {
    if ('error' in record) {
      const name = source.child ?? source.node
      throw new CommandError('failed', `read the log of ${name}: ${record.error.detail}`)
    }
    const { time, stream, line } = record
    yield { time, stream, text: line, source }
  }
}

const hasNoContainer = (error: unknown): boolean => hasApiCode(error, 'conflict')
