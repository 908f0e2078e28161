import type { RemoteNode } from '../../connect/api/remote-node.ts'
import { CommandError } from '../../lib/command-error.ts'
import { pause } from '../../lib/time.ts'
import { mergeOrdered } from '../../operations/logs/merge.ts'
import type { LogRange } from '../../operations/logs/read-logs.ts'
import type { createLogPrinter, SourcedLogLine } from './printer.ts'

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

type LogPrinter = ReturnType<typeof createLogPrinter>
type RemoteLog = { path: string; source: SourcedLogLine['source'] }
type RemoteLogRecord =
  | { time: string; stream: SourcedLogLine['stream']; line: string }
  | { error: { detail: string } }

/** Prints the logs of another node. Rejects with CommandError. */
export const printRemoteLogs = async (
  remote: RemoteNode,
  options: RemoteLogsOptions,
  printer: LogPrinter,
): Promise<void> => {
  const { node, machine, child: onlyChild, follow, tail = MAX_LINES, signal } = options
  const { children } = await remote.json<{ children: { name: string }[] }>('/children')
  const names = onlyChild === undefined ? children.map(({ name }) => name) : [onlyChild]
  const nodeSource = { containerId: '', node, machine }
  const remoteLogs: RemoteLog[] = [
    ...(onlyChild === undefined ? [{ path: '/logs', source: nodeSource }] : []),
    ...names.map((child) => ({
      path: `/children/${encodeURIComponent(child)}/logs`,
      source: { ...nodeSource, child },
    })),
  ]
  for (const { source } of remoteLogs) printer.announce(source)
  const { since = 0, until = Number.POSITIVE_INFINITY } = options
  const print = (line: SourcedLogLine): void => {
    const time = Date.parse(line.time) / 1000
    if (!(time < since || time > until)) printer.print(line)
  }
  const limit = Math.min(tail, MAX_LINES)
  if (follow) {
    const printFollowed = async (log: RemoteLog): Promise<void> => {
      for await (const line of followLines(remote, log, { tail: limit, signal })) print(line)
    }
    await Promise.all(remoteLogs.map(printFollowed))
    return
  }
  // Read everything before printing: the remote node disconnects a reader that stalls.
  const read = async (log: RemoteLog): Promise<SourcedLogLine[]> => {
    const lines: SourcedLogLine[] = []
    try {
      for await (const line of readLines(remote, log, `tail=${limit}`)) lines.push(line)
    } catch (error) {
      if (onlyChild !== undefined || !hasNoContainer(error)) throw error
    }
    return lines
  }
  const logs = (await Promise.all(remoteLogs.map(read))).map(toAsyncIterable)
  for await (const line of mergeOrdered(logs, (a, b) => a.time < b.time)) print(line)
}

/** Follows a log across restarts of its child. */
async function* followLines(
  remote: RemoteNode,
  log: RemoteLog,
  { tail, signal }: { tail: number; signal: AbortSignal },
): AsyncGenerator<SourcedLogLine, void, undefined> {
  let last: string | undefined
  for (; !signal.aborted; await pause(RETRY_MS, signal)) {
    // The log of a restarted container begins with lines that were already printed.
    const query = `tail=${last === undefined ? tail : MAX_LINES}&follow=1`
    const printedUntil = last
    try {
      for await (const line of readLines(remote, log, query)) {
        if (printedUntil !== undefined && line.time <= printedUntil) continue
        last = line.time
        yield line
      }
    } catch (error) {
      if (!hasNoContainer(error)) throw error
    }
  }
}

async function* readLines(
  remote: RemoteNode,
  { path, source }: RemoteLog,
  query: string,
): AsyncGenerator<SourcedLogLine, void, undefined> {
  for await (const text of remote.lines(`${path}?${query}`)) {
    const record: RemoteLogRecord = JSON.parse(text)
    if ('error' in record) {
      const name = source.child ?? source.node
      throw new CommandError('failed', `read the log of ${name}: ${record.error.detail}`)
    }
    const { time, stream, line } = record
    yield { time, stream, text: line, source }
  }
}

async function* toAsyncIterable<T>(items: readonly T[]): AsyncGenerator<T, void, undefined> {
  yield* items
}

const hasNoContainer = (error: unknown): boolean =>
  error instanceof CommandError && error.code === 'conflict'
