import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { mergeOrdered, toAsyncIterable } from './merge.ts'

export type LoggingContainer = { containerId: string }

/** Receives the logs of several containers. */
export type LogSink<Source> = {
  /** Called before the first line of a source. */
  announce(source: Source): void
  print(line: ContainerLogLine & { source: Source }): void
  /** The source's logging driver keeps nothing that can be read. */
  unreadable(source: Source): void
  /** While following: after the last line of a container that has exited. */
  exited?(source: Source, exitCode: string): void
}

const isUnreadable = (error: unknown): boolean =>
  isDockerError(error) && hasCause(error, 'logs-unreadable')

/** Reads a container's log to its end or, with `follow`, until the container stops. */
export async function* readLog<Source extends LoggingContainer>(
  docker: Docker,
  source: Source,
  options: LogRange & { follow?: boolean; signal: AbortSignal },
  sink: Pick<LogSink<Source>, 'unreadable'>,
): AsyncGenerator<ContainerLogLine & { source: Source }, void, undefined> {
  try {
    const chunks = docker.logs(source.containerId, { ...options, timestamps: true })
    for await (const line of logLines(chunks)) {
      // After an abort, the last line may be incomplete.
      if (!options.signal.aborted) yield { ...line, source }
    }
  } catch (error) {
    if (isUnreadable(error)) sink.unreadable(source)
    // This container was removed in the meantime; the others are still read.
    else if (!isDockerError(error, 'not-found') && !isDockerError(error, 'conflict')) throw error
  }
}

/** Prints what the containers have logged so far, merged by time. A removed one brings its `lines`. */
export const printLogs = async <Source extends LoggingContainer>(
  logs: readonly ({ source: Source } & (
    | { docker: Docker }
    | { lines: readonly ContainerLogLine[] }
  ))[],
  range: LogRange,
  sink: LogSink<Source>,
  signal: AbortSignal,
): Promise<void> => {
  for (const { source } of logs) sink.announce(source)
  const readers = logs.map(({ source, ...log }) =>
    'lines' in log
      ? toAsyncIterable(log.lines.map((line) => ({ ...line, source })))
      : readLog(log.docker, source, { ...range, signal }, sink),
  )
  for await (const line of mergeOrdered(readers, (a, b) => a.time < b.time)) sink.print(line)
}

/** Which lines of each container to print. The times are Unix seconds. */
export type LogRange = { tail?: number; since?: number; until?: number }
