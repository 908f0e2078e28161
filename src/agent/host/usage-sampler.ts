import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import {
  createUsageHistory,
  MAX_USAGE_NAMES,
  MINUTE_MS,
  type UsageHistory,
  type UsageReading,
} from '../../history/usage.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { PORT_PUBLISHER, parseReplicaId, replicaKey } from '../../runtime/replicas/rollout.ts'
import { readConnectionCounts } from '../network/proxy-service.ts'
import type { LocalEngine } from '../node/local-node.ts'

type UsageSamplerOptions = {
  engine: LocalEngine | undefined
  isHost: boolean
  log: Logger
  signal: AbortSignal
}

/** The engine is not queried more often than this, however many callers there are. */
const MIN_INTERVAL_MS = 5_000

const usageName = ({ Labels }: ContainerSummary): string | undefined => {
  const replica = Labels[LABEL.replica]
  if (replica === undefined) return Labels[LABEL.child]
  const slot = parseReplicaId(replica)
  return slot.service === PORT_PUBLISHER ? undefined : replicaKey(slot)
}

/** Samples the resource usage of the node and its containers: once a minute, and on request. */
export const createUsageSampler = ({ engine, isHost, log, signal }: UsageSamplerOptions) => {
  const usage = createUsageHistory()
  const enqueue = createSerialQueue()
  let sampledAt = Number.NEGATIVE_INFINITY

  const readAll = async ({ docker, inspect }: LocalEngine): Promise<UsageReading[]> => {
    const labels = [isHost ? LABEL.replica : `${LABEL.owner}=${inspect.Id}`]
    const [containers, allCounters] = await Promise.all([
      docker.listContainers({ labels }),
      readConnectionCounts(),
    ])
    const readContainer = async (
      id: string,
      name: string,
      counters: typeof allCounters,
    ): Promise<UsageReading> => {
      const connections = new Map(counters.map(({ counter, count }) => [counter, count]))
      return { id, name, connections, ...(await docker.stats(id)) }
    }
    const readings = containers.slice(0, MAX_USAGE_NAMES - 1).flatMap((container) => {
      const name = usageName(container)
      const ips = Object.values(container.NetworkSettings.Networks).map(
        ({ IPAddress }) => IPAddress,
      )
      return name
        ? readContainer(
            container.Id,
            name,
            allCounters.filter(({ ip }) => ips.includes(ip)),
          )
        : []
    })
    return Promise.all([readContainer(inspect.Id, '', allCounters), ...readings])
  }

  const sample = (): Promise<void> =>
    enqueue(async () => {
      if (!engine || performance.now() - sampledAt < MIN_INTERVAL_MS) return
      try {
        usage.add(await readAll(engine), Date.now())
      } catch (error) {
        // The next sample covers this interval too.
        log.debug(
          { error: describeError(error) },
          'could not read the resource usage of the containers',
        )
      }
      sampledAt = performance.now()
    })

  return {
    snapshot: async (): Promise<UsageHistory> => {
      await sample()
      return usage.snapshot()
    },
    run: async (): Promise<void> => {
      for (;;) {
        // Just before a minute ends, so that nearly everything counted belongs to that minute.
        await pause(MINUTE_MS - ((Date.now() + MIN_INTERVAL_MS) % MINUTE_MS), signal)
        if (signal.aborted) return
        await sample()
      }
    },
  }
}
