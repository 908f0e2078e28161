import type { Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { createNodeAddressCache } from '../../network/advertise/container-addresses.ts'
import { isSwarmTask, LABEL } from '../../runtime/labels.ts'

/** A stream that lasted this long counts as healthy and resets the backoff. */
const HEALTHY_STREAM_MS = 5_000

type NodeDeathsOptions = {
  docker: Pick<Docker, 'events' | 'listContainers' | 'inspectContainer'>
  /** The address of this host's published ports, if it is known for certain. */
  hostAddress?: string | undefined
  /**
   * Called when a node's container dies, at `diedAt` in unix seconds. `addresses` are the IPs of its
   * container and the `ip:port` of its published ports.
   */
  onDeath(addresses: readonly string[], diedAt: number): void
  /** Called with the container id of a Docker Swarm task that has exited and will never restart. */
  onTaskEnd(id: string): void
  log: Logger
  signal: AbortSignal
}

/**
 * Reports the death of any node on this engine at once, whereas Serf needs seconds to detect it.
 * Deaths while the engine is unavailable are left to Serf. Runs until `signal` aborts.
 */
export const watchNodeDeaths = async (options: NodeDeathsOptions): Promise<void> => {
  const { docker, onDeath, onTaskEnd, log, signal } = options
  const filters = { type: ['container'], label: [LABEL.image], event: ['start', 'die'] }
  const addressCache = createNodeAddressCache(options.hostAddress)
  const listen = async (until: AbortSignal): Promise<void> => {
    const stream = docker.events({ filters, signal: until })
    await stream.opened
    addressCache.list(await docker.listContainers({ labels: [LABEL.image] }))
    for await (const { Action, Actor, timeNano } of stream) {
      if (Action === 'start') {
        const container = await inspectIfExists(docker, Actor.ID)
        if (container) addressCache.add(Actor.ID, container)
        continue
      }
      onDeath(addressCache.remove(Actor.ID), timeNano / 1e9)
      if (isSwarmTask(Actor.Attributes)) onTaskEnd(Actor.ID)
    }
  }
  for (let failures = 0; !signal.aborted; failures++) {
    const startedAt = performance.now()
    const attempt = new AbortController()
    try {
      await listen(AbortSignal.any([signal, attempt.signal]))
    } catch (error) {
      log.debug(
        { error: describeError(error) },
        'lost the Docker event stream about other nodes, trying again',
      )
    } finally {
      // Close the stream, which would otherwise stay open without a reader.
      attempt.abort()
    }
    if (performance.now() - startedAt > HEALTHY_STREAM_MS) failures = 0
    await pause(backoffMs(failures, { firstMs: 500, maxMs: 10_000 }), signal)
  }
}
