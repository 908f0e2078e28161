import type { NodeClient } from '../../connect/api/node-client.ts'
import { hasApiCode } from '../../connect/api/node-error.ts'
import { createLogCursor } from '../../connect/log-cursor.ts'
import type { ContainerLogLine } from '../../drivers/docker/log-lines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { pause } from '../../lib/time.ts'
import { mergeOrdered, toAsyncIterable } from './merge.ts'
import type { LogRange, LogSink } from './read-logs.ts'
import type { LogSource } from './sources.ts'

/** Without `tail`, there are as many lines as the API returns. */
type RemoteLogsOptions = LogRange & {
  node: string
  /** The node's name in text output. */
  machine: string
  /** Only this child; absent for the node itself and all its children. */
  child?: string | undefined
  follow: boolean
  signal: AbortSignal
}

const MAX_LINES = 9_999
/** A child that has exited may have been restarted. */
const RETRY_MS = 1_000

type SourcedLogLine = ContainerLogLine & { source: LogSource }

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
  for (const source of sources) printer.announce(source)
  const { since = 0, until = Number.POSITIVE_INFINITY } = options
  const print = (line: SourcedLogLine): void => {
    const time = Date.parse(line.time) / 1000
    if (!(time < since || time > until)) printer.print(line)
  }
  const limit = Math.min(tail, MAX_LINES)
  if (follow) {
    const printFollowed = async (source: LogSource): Promise<void> => {
      for await (const line of followLines(remote, source, { tail: limit, signal })) print(line)
    }
    await Promise.all(sources.map(printFollowed))
    return
  }
  // Read everything before printing: the remote node disconnects a reader that stalls.
  const read = async (source: LogSource): Promise<SourcedLogLine[]> => {
    const lines: SourcedLogLine[] = []
    try {
      for await (const line of readLines(remote, source, { tail: limit })) lines.push(line)
    } catch (error) {
      if (onlyChild !== undefined || !hasNoContainer(error)) throw error
    }
    return lines
  }
  const logs = (await Promise.all(sources.map(read))).map(toAsyncIterable)
  for await (const line of mergeOrdered(logs, (a, b) => a.time < b.time)) print(line)
}

/** Follows a log across restarts of its child. */
async function* followLines(
  remote: NodeClient,
  source: LogSource,
  { tail, signal }: { tail: number; signal: AbortSignal },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  const cursor = createLogCursor()
  for (; !signal.aborted; await pause(RETRY_MS, signal)) {
    // The log of a restarted container begins with lines that were already printed.
    const query = { tail: cursor.position() ? MAX_LINES : tail, follow: true }
    const isNew = cursor.resume()
    try {
      for await (const line of readLines(remote, source, query)) if (isNew(line)) yield line
    } catch (error) {
      if (!hasNoContainer(error)) throw error
    }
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
