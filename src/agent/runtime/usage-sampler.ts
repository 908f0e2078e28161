import { statfs } from 'node:fs/promises'
import { cpus, freemem, totalmem } from 'node:os'
import { sumBy } from 'es-toolkit'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { createMachineRecorder, type MachineReading } from '../../history/machine-usage.ts'
import {
  createUsageHistory,
  MAX_USAGE_NAMES,
  MINUTE_MS,
  type UsageHistory,
  type UsageReading,
} from '../../history/usage.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { contains, isAddress } from '../../lib/ip.ts'
import type { Logger } from '../../lib/log.ts'
import { PORT_PUBLISHER, parseReplicaId, replicaKey } from '../../lib/replica-key.ts'
import { pause, waitAtMost } from '../../lib/time.ts'
import { createConnectionCounter } from '../../network/router/connection-counts.ts'
import { LINK_RANGE } from '../../network/router/router-config.ts'
import { ROUTER_NAME } from '../../network/router/router-container.ts'
import { execInRouter } from '../../network/router/router-exec.ts'
import { LABEL } from '../../runtime/labels.ts'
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

const SCRAPE_WAIT_MS = 2_000

const usageName = ({ Labels }: ContainerSummary): string | undefined => {
  const replica = Labels[LABEL.replica]
  if (replica === undefined) return Labels[LABEL.child]
  const slot = parseReplicaId(replica)
  return slot.service === PORT_PUBLISHER ? undefined : replicaKey(slot)
}

const addressesOf = ({ NetworkSettings }: ContainerSummary): string[] =>
  Object.values(NetworkSettings.Networks).flatMap(({ IPAddress, GlobalIPv6Address }) =>
    [IPAddress, GlobalIPv6Address].flatMap((address) => address || []),
  )

/** Changes with each packet that these containers send. Undefined if that is unknown. */
const fingerprintTraffic = (readings: readonly { id: string; sentPackets?: number }[]) =>
  readings.every(({ sentPackets }) => sentPackets !== undefined)
    ? readings.map(({ id, sentPackets }) => `${id} ${sentPackets}`).join()
    : undefined

const leadsToRouter = (ip: string): boolean => isAddress(ip) && contains(LINK_RANGE, ip)

/** The kernel reports the whole machine to a container, whose root is on the engine's disk. */
const readMachine = async (): Promise<MachineReading> => {
  // Some file systems do not report their size.
  const disk = await statfs('/').catch(() => undefined)
  const cores = cpus().map(({ times }) => times)
  return {
    cores: cores.length,
    cpuMs: sumBy(cores, ({ user, nice, sys, irq }) => user + nice + sys + irq),
    memory: totalmem() - freemem(),
    memory_total: totalmem(),
    disk: disk && { free: disk.bavail * disk.bsize, total: disk.blocks * disk.bsize },
  }
}

/** Samples the resource usage of the node and its containers: once a minute, and on request. */
export const createUsageSampler = ({ engine, isHost, log, signal }: UsageSamplerOptions) => {
  const usage = createUsageHistory()
  const recordMachine = createMachineRecorder()
  const sampleMachine = async () => recordMachine(await readMachine(), Date.now())
  const enqueue = createSerialQueue()
  let latest: readonly UsageReading[] = []
  let sampledAt = Number.NEGATIVE_INFINITY

  const countRouted =
    engine &&
    createConnectionCounter((command) => execInRouter(engine.docker, ROUTER_NAME, command, signal))

  /** By address. The router is not asked while no container is behind it. */
  const readRouted = async (containers: readonly ContainerSummary[], traffic?: string) => {
    if (!containers.some(({ Labels }) => Labels[LABEL.addresses])) return undefined
    return countRouted?.(traffic).catch((error) => {
      log.debug({ error: describeError(error) }, "could not read the router's connection counts")
      return undefined
    })
  }

  const readAll = async ({ docker, inspect }: LocalEngine): Promise<UsageReading[]> => {
    const labels = [isHost ? LABEL.replica : `${LABEL.owner}=${inspect.Id}`]
    const [containers, allCounters] = await Promise.all([
      docker.listContainers({ labels }),
      readConnectionCounts(),
    ])
    const sources = containers.slice(0, MAX_USAGE_NAMES - 1).flatMap((container) => {
      const name = usageName(container)
      if (!name) return []
      const ips = addressesOf(container)
      return {
        id: container.Id,
        name,
        container: container.Names[0]?.slice(1) ?? '',
        ips,
        counters: allCounters.filter(({ ip }) => ips.includes(ip)),
      }
    })
    // The node's connections include those of its containers, each once.
    const node = {
      id: inspect.Id,
      name: '',
      container: inspect.Name.slice(1),
      ips: sources.flatMap(({ ips }) => ips),
      counters: allCounters.filter(({ ip }) => !leadsToRouter(ip)),
    }
    const readings = await Promise.all(
      [node, ...sources].map(async ({ counters, ...source }) => ({
        ...source,
        connections: new Map(counters.map(({ counter, count }) => [counter, count])),
        ...(await docker.stats(source.id)),
      })),
    )
    // This comes last, because its counts would be lost if a later read failed.
    const routed = await readRouted(containers, fingerprintTraffic(readings.slice(1)))
    return readings.map(({ ips, sentPackets: _, ...reading }) => ({
      ...reading,
      routedConnections: sumBy(ips, (ip) => routed?.get(ip) ?? 0),
    }))
  }

  const sample = (): Promise<void> =>
    enqueue(async () => {
      if (!engine || performance.now() - sampledAt < MIN_INTERVAL_MS) return
      try {
        latest = await readAll(engine)
        usage.add(latest, Date.now())
      } catch (error) {
        latest = []
        // The next sample covers this interval too.
        log.debug(
          { error: describeError(error) },
          'could not read the resource usage of the containers',
        )
      }
      sampledAt = performance.now()
    })

  return {
    machine: sampleMachine,
    snapshot: async (): Promise<UsageHistory> => {
      await sample()
      return usage.snapshot()
    },
    /** Does not wait long for the engine: a scrape must also report that the engine hangs. */
    readings: async (): Promise<readonly UsageReading[]> => {
      await waitAtMost(sample(), SCRAPE_WAIT_MS)
      return latest
    },
    run: async (): Promise<void> => {
      await sampleMachine()
      for (;;) {
        // Just before a minute ends, so that nearly everything counted belongs to that minute.
        await pause(MINUTE_MS - ((Date.now() + MIN_INTERVAL_MS) % MINUTE_MS), signal)
        if (signal.aborted) return
        await Promise.all([sampleMachine(), sample()])
      }
    },
  }
}
