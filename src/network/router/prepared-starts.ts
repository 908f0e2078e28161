// Decides when the router gets the host's name servers: before a container starts, as in Docker.
// A reading takes a helper container, so as many starts as possible share one.
import type { Docker } from '../../drivers/docker/client.ts'
import { createWaker } from '../../lib/async.ts'

type StartingDocker = Pick<Docker, 'createContainer' | 'startContainer' | 'restartContainer'>

/** A container that starts with outdated name servers is better than none. */
const MAX_WAIT_MS = 10_000
const EVENT_DELAY_MS = 500
/** A reading serves a container's first start for this long, which covers a prepared failover. */
const READ_AHEAD_MS = 6_000

/** `follow` gives the router the current servers, and never rejects. */
export const createPreparedStarts = <Engine extends StartingDocker>(
  docker: Engine,
  follow: () => Promise<void>,
  signal: AbortSignal,
) => {
  /** By container id: the reading that began with its creation. Absent while the router takes none. */
  let readings: Map<string, Promise<void>> | undefined
  /** The containers whose start was prepared here, and whose events have not come yet. */
  const expectedStarts = new Set<string>()

  /** Reads while `create` makes what is to start, and keeps the reading under its id. */
  const readAhead = async <T>(create: () => Promise<T>, idOf: (created: T) => string) => {
    const [current, reading] = [readings, readings && follow()]
    const created = await create()
    if (reading) current?.set(idOf(created), reading)
    setTimeout(() => current?.delete(idOf(created)), READ_AHEAD_MS).unref()
    return created
  }

  const beforeStart = async (id: string): Promise<void> => {
    const reading = readings?.get(id) ?? follow()
    readings?.delete(id)
    const done = createWaker()
    void reading.then(done.now)
    await done.next(MAX_WAIT_MS, signal)
    signal.throwIfAborted()
  }

  const prepared = async (id: string, start: () => Promise<void>): Promise<void> => {
    await beforeStart(id)
    expectedStarts.add(id)
    // A failed start has no event, and that of a successful one comes on another connection.
    await start().finally(() => setTimeout(() => expectedStarts.delete(id), EVENT_DELAY_MS).unref())
  }

  const starting: StartingDocker = {
    createContainer: (name, body) =>
      readAhead(
        () => docker.createContainer(name, body),
        ({ Id }) => Id,
      ),
    startContainer: (id) => prepared(id, () => docker.startContainer(id)),
    restartContainer: (id, options) => prepared(id, () => docker.restartContainer(id, options)),
  }

  return {
    readAhead,
    beforeStart,
    docker: { ...docker, ...starting },
    /** A router forgets the servers when it restarts. */
    onRouterChange: (isConfigured: boolean): void => {
      if (isConfigured && !readings) void follow()
      readings = isConfigured ? (readings ?? new Map()) : undefined
    },
    /** Catches up with the replicas that others start, as by `docker restart`. */
    onStartEvent: (id = ''): void => {
      if (!expectedStarts.delete(id)) void follow()
    },
  }
}
