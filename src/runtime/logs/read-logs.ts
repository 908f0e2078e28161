import { Readable } from 'node:stream'
import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { type ContainerLogLine, logLineBatches } from '../../drivers/docker/log-lines.ts'
import { mergeOrdered } from './merge.ts'

export type LoggingContainer = { containerId: string }

export type SourcedLine<Source> = ContainerLogLine & { source: Source }

/** Receives the logs of several containers. */
export type LogSink<Source> = {
  /** Called before the first line of a source. */
  announce(source: Source): void
  /** Gets at least one line. Reading waits for its promise. */
  print(lines: readonly SourcedLine<Source>[]): void | Promise<void>
  /** The source's logging driver keeps nothing that can be read. */
  unreadable(source: Source, error: Error): void
  /** While following: after the last line of a container that has exited. */
  exited?(source: Source, exitCode: string): void
}

const isUnreadable = (error: unknown): error is Error =>
  isDockerError(error) && hasCause(error, 'logs-unreadable')

export const withSource = <Source>(
  lines: readonly ContainerLogLine[],
  source: Source,
): SourcedLine<Source>[] => lines.map(({ stream, time, text }) => ({ stream, time, text, source }))

/** Reads a container's log in batches, to its end or, with `follow`, until the container stops. */
export async function* readLog<Source extends LoggingContainer>(
  docker: Pick<Docker, 'logs'>,
  source: Source,
  options: LogRange & { follow?: boolean; signal: AbortSignal },
  sink: Pick<LogSink<Source>, 'unreadable'>,
): AsyncGenerator<SourcedLine<Source>[], void, undefined> {
  try {
    const chunks = docker.logs(source.containerId, { ...options, timestamps: true })
    for await (const lines of logLineBatches(chunks)) {
      // After an abort, the last line may be incomplete.
      if (lines.length > 0 && !options.signal.aborted) yield withSource(lines, source)
    }
  } catch (error) {
    if (isUnreadable(error)) sink.unreadable(source, error)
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
      ? Readable.from([withSource(log.lines, source)])
      : readLog(log.docker, source, { ...range, signal }, sink),
  )
  for await (const lines of mergeOrdered<SourcedLine<Source>>(readers, (a, b) => a.time < b.time))
    await sink.print(lines)
}

/** Which lines of each container to print. The times are Unix seconds. */
export type LogRange = { tail?: number; since?: number; until?: number }
