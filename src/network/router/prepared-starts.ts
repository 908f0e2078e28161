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

  const beforeStart = async (reading = follow()): Promise<void> => {
    const done = createWaker()
    void reading.then(done.now)
    await done.next(MAX_WAIT_MS, signal)
    signal.throwIfAborted()
  }

  const prepared = async (id: string, start: () => Promise<void>): Promise<void> => {
    const reading = readings?.get(id)
    readings?.delete(id)
    await beforeStart(reading)
    expectedStarts.add(id)
    // A failed start has no event, and that of a successful one comes on another connection.
    await start().finally(() => setTimeout(() => expectedStarts.delete(id), EVENT_DELAY_MS).unref())
  }

  const starting: StartingDocker = {
    createContainer: async (name, body) => {
      const [current, reading] = [readings, readings && follow()]
      const created = await docker.createContainer(name, body)
      if (reading) current?.set(created.Id, reading)
      setTimeout(() => current?.delete(created.Id), READ_AHEAD_MS).unref()
      return created
    },
    startContainer: (id) => prepared(id, () => docker.startContainer(id)),
    restartContainer: (id, options) => prepared(id, () => docker.restartContainer(id, options)),
  }

  return {
    beforeStart: (): Promise<void> => beforeStart(),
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
