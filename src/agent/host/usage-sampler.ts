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
import { PORT_PUBLISHER } from '../../runtime/replicas/published-ports.ts'
import { parseReplicaId, replicaKey } from '../../runtime/replicas/rollout.ts'
import { readConnectionCounts } from '../network/proxy-service.ts'
import type { LocalEngine } from '../node/local-node.ts'

export type UsageSamplerOptions = {
  engine: LocalEngine | undefined
  isHost: boolean
  log: Logger
  signal: AbortSignal
}

/** However many callers ask, the engine is not asked more often. */
const FRESH_MS = 5_000

const nameOf = ({ Labels }: ContainerSummary): string | undefined => {
  const replica = Labels[LABEL.replica]
  if (replica === undefined) return Labels[LABEL.child]
  const place = parseReplicaId(replica)
  return place.service === PORT_PUBLISHER ? undefined : replicaKey(place)
}

/** Reads what the node and its containers use: once a minute, and for a caller. */
export const createUsageSampler = ({ engine, isHost, log, signal }: UsageSamplerOptions) => {
  const usage = createUsageHistory()
  const takeTurn = createSerialQueue()
  let readAt = Number.NEGATIVE_INFINITY

  const read = async ({ docker, inspect }: LocalEngine): Promise<UsageReading[]> => {
    const labels = [isHost ? LABEL.replica : `${LABEL.owner}=${inspect.Id}`]
    const [listed, counted] = await Promise.all([
      docker.listContainers({ labels }),
      readConnectionCounts(),
    ])
    const readOne = async (
      id: string,
      name: string,
      counters: typeof counted,
    ): Promise<UsageReading> => {
      const connections = new Map(counters.map(({ counter, count }) => [counter, count]))
      return { id, name, connections, ...(await docker.stats(id)) }
    }
    const others = listed.slice(0, MAX_USAGE_NAMES - 1).flatMap((one) => {
      const name = nameOf(one)
      const ips = Object.values(one.NetworkSettings.Networks).map(({ IPAddress }) => IPAddress)
      return name
        ? readOne(
            one.Id,
            name,
            counted.filter(({ ip }) => ips.includes(ip)),
          )
        : []
    })
    return Promise.all([readOne(inspect.Id, '', counted), ...others])
  }

  const look = (): Promise<void> =>
    takeTurn(async () => {
      if (!engine || performance.now() - readAt < FRESH_MS) return
      try {
        usage.add(await read(engine), Date.now())
      } catch (error) {
        // The next reading covers this time, too.
        log.debug({ error: describeError(error) }, 'could not read what the containers use')
      }
      readAt = performance.now()
    })

  return {
    show: async (): Promise<UsageHistory> => {
      await look()
      return usage.show()
    },
    run: async (): Promise<void> => {
      for (;;) {
        // Shortly before a minute ends, so that nearly all that is counted belongs to it.
        await pause(MINUTE_MS - ((Date.now() + FRESH_MS) % MINUTE_MS), signal)
        if (signal.aborted) return
        await look()
      }
    },
  }
}
