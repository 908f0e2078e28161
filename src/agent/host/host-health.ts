// Watches the engine and the disks of a host, and turns what it finds into facts for the scheduler.
import type { HostMeasurements } from '../../api/server/projects-api.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { type DiskSpace, isDiskLow } from '../../runtime/health/disk-space.ts'
import { duringOutage, findSilentKeys } from '../../runtime/health/during-outage.ts'
import { probeEngine } from '../../runtime/health/probe-engine.ts'
import { listProbeTargets } from '../../runtime/health/replica-probes.ts'
import { watchDisks } from '../../runtime/health/watch-disks.ts'
import { watchEngine } from '../../runtime/health/watch-engine.ts'
import type { Routing } from '../../runtime/networks/replica-networks.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import { probeAddresses } from '../../runtime/replicas/readiness.ts'
import type { HostHealthFacts } from '../../scheduler/health/records.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { stopContainer } from '../node/s6.ts'
import { wouldRestartReconnect } from './engine-socket.ts'

type HostHealthOptions = {
  engine: LocalEngine
  gateway: string
  routing: Routing
  observed(): ObservedReplicas | undefined
  /** `assess` would give another result. */
  onChange(): void
  /** Requests a pass of the reconciler. */
  reobserve(): void
  log: Logger
  signal: AbortSignal
}

const CONNECT_TIMEOUT_MS = 2_000

export const openHostHealth = async (options: HostHealthOptions) => {
  const { engine: local, gateway, routing, log, signal } = options
  const { Components = [] } = await local.docker.version()
  const hasContainerd = Components.some(({ Name }) => Name === 'containerd')
  let isRestarting = false

  const probe = async (): Promise<void> => {
    if (!isRestarting && engine.outage() && (await wouldRestartReconnect(local))) {
      log.warn({}, 'the Docker engine has a new socket; restarting this node to mount it')
      await stopContainer()
      isRestarting = true
    }
    await probeEngine(local.docker, { containerId: local.inspect.Id, hasContainerd })
  }

  const engine = watchEngine({
    ...options,
    probe,
    targets: () => {
      const observed = options.observed()
      if (!observed) return []
      return listProbeTargets(observed, (container) => probeAddresses(container, gateway, routing))
    },
    canConnect: (address) => canConnectTcp(address, CONNECT_TIMEOUT_MS, signal),
    onAnswer: options.reobserve,
  })
  // The root of this container is on the disk where the engine keeps all containers.
  const disks = watchDisks({ ...options, paths: { engine: '/', state: STATE_DIR } })

  /** The host's facts, and its replicas as far as they can be trusted. */
  const assess = (): { facts: HostHealthFacts; replicas: ObservedReplicas | undefined } => {
    const [observed, outage, diskWarnings] = [options.observed(), engine.outage(), disks.warnings()]
    const facts = diskWarnings.length > 0 ? { diskWarnings } : {}
    if (!outage) return { facts, replicas: observed }
    const { reason, isLasting, verdicts } = outage
    const silent = observed ? findSilentKeys(observed, verdicts) : []
    return {
      facts: { ...facts, engineFault: { reason, isLasting, silent } },
      replicas: observed && duringOutage(observed, verdicts),
    }
  }

  return {
    assess,
    measurements: (): HostMeasurements => ({
      isEngineUp: engine.outage() === undefined,
      disks: disks.disks().map(toDiskMeasurement),
    }),
    onObserved: engine.onObserved,
    onPassFailed: engine.onPassFailed,
    run: () => Promise.all([engine.run(), disks.run()]),
  }
}

const toDiskMeasurement = (disk: DiskSpace): HostMeasurements['disks'][number] => ({
  name: disk.name,
  isLow: isDiskLow(disk),
  freeBytes: disk.bytes.free,
  ...(disk.inodes.total > 0 && { freeInodes: disk.inodes.free }),
})
