// Follows the logs of the containers on one engine, including those that start later. It remembers
// how far it has printed, so each line appears once, across restarts and broken connections.

import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import type { Docker, DockerEvent } from '../../drivers/docker/client.ts'
import { createLogCursor, type LogCursor } from '../../drivers/docker/log-cursor.ts'
import type { ContainerLogLine } from '../../drivers/docker/log-lines.ts'
import { type LoggingContainer, type LogRange, type LogSink, readLog } from './read-logs.ts'

/** An engine, and a function that finds the containers on it whose logs are requested. */
export type LogEngine<Source, Engine = Docker> = { docker: Engine; find(): Promise<Source[]> }

type FollowedEngine<Source> = LogEngine<Source, Pick<Docker, 'logs' | 'events'>>

export type LogFollower<Source> = {
  /**
   * Resolves once no new line can be missed. `ended` resolves after an abort, and rejects if the
   * engine fails; `follow` may then be called again.
   */
  follow(engine: FollowedEngine<Source>, signal: AbortSignal): Promise<{ ended: Promise<void> }>
  /** After `follow` has ended: prints the lines that it has not reached. */
  drain(engine: FollowedEngine<Source>, signal: AbortSignal): Promise<void>
}

const isSerfnodeEvent = ({ Actor }: DockerEvent): boolean =>
  Object.keys(Actor.Attributes).some((label) => label.startsWith('io.serfnode.'))

export const createLogFollower = <Source extends LoggingContainer>(
  { tail, ...period }: LogRange,
  sink: LogSink<Source>,
): LogFollower<Source> => {
  const cursors = new Map<string, LogCursor>()
  const known = new Map<string, Source>()
  let hasFollowed = false

  const cursorOf = ({ containerId }: Source): LogCursor => {
    const cursor = cursors.get(containerId) ?? createLogCursor()
    cursors.set(containerId, cursor)
    return cursor
  }

  const print = async (
    docker: Pick<Docker, 'logs'>,
    source: Source,
    options: { tail?: number; follow?: boolean; signal: AbortSignal },
  ): Promise<void> => {
    const cursor = cursorOf(source)
    const [earliest, isNew] = [cursor.position(), cursor.resume()]
    // `since` is less precise than the times of lines; those already printed are skipped below.
    const since = earliest ? { since: Math.floor(Date.parse(earliest) / 1000) } : {}
    for await (const lines of readLog(docker, source, { ...period, ...since, ...options }, sink)) {
      const unseen = lines.filter(isNew)
      if (unseen.length > 0) await sink.print(unseen)
    }
  }

  /** By the engine's clock, since ours may differ. */
  const skipExisting = async (
    docker: Pick<Docker, 'logs'>,
    source: Source,
    signal: AbortSignal,
  ) => {
    const skip = cursorOf(source).resume()
    for await (const lines of readLog(docker, source, { tail: 1, signal }, sink))
      lines.forEach(skip)
  }

  const announce = (source: Source): void => {
    known.set(source.containerId, source)
    sink.announce(source)
  }

  const follow: LogFollower<Source>['follow'] = async ({ docker, find }, outer) => {
    const failed = new AbortController()
    const signal = AbortSignal.any([outer, failed.signal])
    // A log stream ends when its container stops, so the steps for a container run in turn.
    const queues = new Map<string, Promise<void>>()
    const enqueue = ({ containerId }: Source, step: () => Promise<void>): void => {
      const queue = (queues.get(containerId) ?? Promise.resolve()).then(step)
      queues.set(
        containerId,
        queue.catch((error: unknown) => failed.abort(error)),
      )
    }

    const handle = async ({ Action, Actor }: DockerEvent): Promise<void> => {
      // The target may have been removed by now, and may come back.
      const source =
        known.get(Actor.ID) ??
        (await find().catch((): Source[] => [])).find(({ containerId }) => containerId === Actor.ID)
      if (!source) return
      announce(source)
      if (Action === 'start')
        return enqueue(source, () => print(docker, source, { follow: true, signal }))
      const { exitCode, containerExitCode } = Actor.Attributes
      enqueue(source, async () => sink.exited?.(source, exitCode ?? containerExitCode ?? '?'))
    }

    const filters = { type: ['container'], event: ['start', 'die'] }
    const events = docker.events({ filters, signal })
    try {
      await events.opened
      const sources = await find()
      const isFirst = !hasFollowed
      if (isFirst && tail === 0)
        await Promise.all(sources.map((source) => skipExisting(docker, source, signal)))
      hasFollowed = true
      for (const source of sources) announce(source)
      const from = isFirst && tail ? { tail } : {}
      for (const source of sources)
        enqueue(source, () => print(docker, source, { ...from, follow: true, signal }))
    } catch (error) {
      failed.abort(error)
      throw error
    }

    const run = async (): Promise<void> => {
      try {
        for await (const event of events) if (isSerfnodeEvent(event)) await handle(event)
      } catch (error) {
        failed.abort(error)
      }
      await Promise.all(queues.values())
      if (!outer.aborted) failed.signal.throwIfAborted()
    }
    return { ended: run() }
  }

  return {
    follow,
    drain: async ({ docker, find }, signal) => {
      const sources = await find()
      const drainOne = (source: Source): Promise<void> => {
        // `follow` may have ended before the first line of a container that it had found.
        const isUnread = cursorOf(source).position() === undefined
        const from = tail && isUnread ? { tail } : {}
        announce(source)
        return print(docker, source, { ...from, signal })
      }
      await Promise.all(sources.map(drainOne))
    },
  }
}

/** The lines of all containers that the engine's `find` gives, now or later, until the signal aborts. */
export async function* followLines(
  engine: FollowedEngine<LoggingContainer>,
  { tail, signal }: { tail: number; signal: AbortSignal },
): AsyncGenerator<ContainerLogLine, void, undefined> {
  const batches = new PassThrough({ objectMode: true, highWaterMark: 1 }).setMaxListeners(0)
  const closed = new AbortController()
  const until = AbortSignal.any([signal, closed.signal])
  const sink: LogSink<LoggingContainer> = {
    announce: () => {},
    unreadable: (_, error) => batches.destroy(error),
    print: async (lines) => {
      if (!batches.write(lines)) await once(batches, 'drain', { signal: until })
    },
  }
  createLogFollower({ tail }, sink)
    .follow(engine, until)
    .then(({ ended }) => ended)
    .then(
      () => batches.end(),
      (error: Error) => batches.destroy(error),
    )
  try {
    for await (const lines of batches) yield* lines
  } finally {
    closed.abort()
  }
}
