// Watches the engine and the disks of a host, and turns what it finds into facts for the scheduler.
import type { HostMeasurements } from '../../api/server/projects-api.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { assessHealth } from '../../host/assess-health.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { type DiskSpace, isDiskLow } from '../../runtime/health/disk-space.ts'
import { probeEngine } from '../../runtime/health/probe-engine.ts'
import { listProbeTargets } from '../../runtime/health/replica-probes.ts'
import { watchDisks } from '../../runtime/health/watch-disks.ts'
import { watchEngine } from '../../runtime/health/watch-engine.ts'
import type { Routing } from '../../runtime/networks/replica-networks.ts'
import { probeAddresses } from '../../runtime/replicas/readiness.ts'
import { stopContainer } from '../node/s6.ts'
import { wouldRestartReconnect } from './engine-socket.ts'
import type { HostContext } from './host-context.ts'

const CONNECT_TIMEOUT_MS = 2_000

export const openHostHealth = async (context: HostContext, routing: Routing) => {
  const { engine: local, net, state, wake: onChange, signal } = context
  const { log } = context.node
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
    probe,
    targets: () => {
      const { observed } = state
      if (!observed) return []
      return listProbeTargets(observed, (container) =>
        probeAddresses(container, net.gateway, routing),
      )
    },
    canConnect: (address) => canConnectTcp(address, CONNECT_TIMEOUT_MS, signal),
    onAnswer: context.wakeReplicas,
    onChange,
    log,
    signal,
  })
  // The root of this container is on the disk where the engine keeps all containers.
  const disks = watchDisks({ paths: { engine: '/', state: STATE_DIR }, onChange, signal })

  return {
    assess: () => assessHealth(state.observed, engine.outage(), disks.warnings()),
    measurements: (): HostMeasurements => ({
      isEngineUp: engine.outage() === undefined,
      disks: disks.disks().map(toDiskMeasurement),
    }),
    onObserved: engine.onObserved,
    onPassFailed: engine.onPassFailed,
    loops: [engine.run, disks.run],
  }
}

const toDiskMeasurement = (disk: DiskSpace): HostMeasurements['disks'][number] => ({
  name: disk.name,
  isLow: isDiskLow(disk),
  freeBytes: disk.bytes.free,
  ...(disk.inodes.total > 0 && { freeInodes: disk.inodes.free }),
})
