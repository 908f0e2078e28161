import type { Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { createNodeAddressCache } from '../../network/advertise/container-addresses.ts'
import { LABEL } from '../../runtime/labels.ts'
import { isSwarmTask } from '../../runtime/swarm-task.ts'

/** A stream that lasted this long counts as working, so the next pause is short again. */
const GOOD_MS = 5_000

export type NodeDeathsOptions = {
  docker: Pick<Docker, 'events' | 'listContainers' | 'inspectContainer'>
  /** Where others reach what is published on this host; absent when that is not certain. */
  hostAddress?: string | undefined
  /**
   * A node's container died at this unix second. `places` is where the node was reached: the addresses
   * of its container, and `address:port` of the host.
   */
  onDeath(places: readonly string[], at: number): void
  /** A task of Docker Swarm has ended and will never be started again; by its container's id. */
  onTaskEnd(id: string): void
  log: Logger
  signal: AbortSignal
}

/**
 * Reports each node of this engine that dies, at once: Serf needs seconds to notice. Runs until `signal`
 * aborts. What dies while the engine does not answer is left to Serf.
 */
export const watchNodeDeaths = async (options: NodeDeathsOptions): Promise<void> => {
  const { docker, onDeath, onTaskEnd, log, signal } = options
  const filters = { type: ['container'], label: [LABEL.image], event: ['start', 'die'] }
  const places = createNodeAddressCache(options.hostAddress)
  const listen = async (until: AbortSignal): Promise<void> => {
    const stream = docker.events({ filters, signal: until })
    await stream.opened
    places.list(await docker.listContainers({ labels: [LABEL.image] }))
    for await (const { Action, Actor, timeNano } of stream) {
      if (Action === 'start') {
        const found = await inspectIfExists(docker, Actor.ID)
        if (found) places.add(Actor.ID, found)
        continue
      }
      onDeath(places.remove(Actor.ID), timeNano / 1e9)
      if (isSwarmTask(Actor.Attributes)) onTaskEnd(Actor.ID)
    }
  }
  for (let failures = 0; !signal.aborted; failures++) {
    const began = performance.now()
    const attempt = new AbortController()
    try {
      await listen(AbortSignal.any([signal, attempt.signal]))
    } catch (error) {
      log.debug(
        { error: describeError(error) },
        'the Docker events about other nodes broke off, trying again',
      )
    } finally {
      // A stream that nobody reads would stay open.
      attempt.abort()
    }
    if (performance.now() - began > GOOD_MS) failures = 0
    await pause(backoffMs(failures, { firstMs: 500, maxMs: 10_000 }), signal)
  }
}
