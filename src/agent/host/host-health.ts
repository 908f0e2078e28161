// Watches the engine, the disks and the load of a host, and turns what it finds into facts for the scheduler.
import type { HostMeasurements } from '../../api/server/projects-api.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import { connectDocker } from '../../drivers/docker/client.ts'
import { assessHealth } from '../../host/assess-health.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { monotonicNow } from '../../lib/time.ts'
import { type DiskSpace, isDiskLow } from '../../runtime/health/disk-space.ts'
import { measureStrain } from '../../runtime/health/host-load.ts'
import { PATIENT_TIMEOUT_MS } from '../../runtime/health/patient-engine.ts'
import { probeBusyEngine } from '../../runtime/health/probe-engine.ts'
import { listProbeTargets } from '../../runtime/health/replica-probes.ts'
import { watchDisks } from '../../runtime/health/watch-disks.ts'
import { watchEngine } from '../../runtime/health/watch-engine.ts'
import type { Routing } from '../../runtime/networks/replica-networks.ts'
import { probeAddresses } from '../../runtime/replicas/readiness.ts'
import { isImageCleanupOn } from '../../scheduler/images/image-cleanup.ts'
import { stopContainer } from '../node/s6.ts'
import { wouldRestartReconnect } from './engine-socket.ts'
import type { HostContext } from './host-context.ts'

const CONNECT_TIMEOUT_MS = 2_000
const PROMPT_PING_MS = 1_000

export const openHostHealth = async (context: HostContext, routing: Routing) => {
  const { engine: local, net, state, load, wake: onChange, signal } = context
  const { log } = context.node
  const { Components = [] } = await local.docker.version()
  const hasContainerd = Components.some(({ Name }) => Name === 'containerd')
  let isRestarting = false
  // The host's own client waits longer under load, which would hide a containerd that hangs.
  const { socketPath } = local
  const docker = connectDocker({ socketPath })
  const busyEngine = {
    // The last sample may be from before a sudden load.
    isStrained: async () => load.isStrained() || (await measureStrain()) !== undefined,
    pingBriefly: connectDocker({ socketPath, timeoutMs: PROMPT_PING_MS }).ping,
    patient: connectDocker({ socketPath, timeoutMs: PATIENT_TIMEOUT_MS }),
  }

  const probe = async (): Promise<void> => {
    if (!isRestarting && engine.outage() && (await wouldRestartReconnect(local))) {
      log.warn({}, 'the Docker engine has a new socket; restarting this node to mount it')
      await stopContainer()
      isRestarting = true
    }
    await probeBusyEngine(docker, { containerId: local.inspect.Id, hasContainerd }, busyEngine)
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
  const disks = watchDisks({
    paths: { engine: '/', state: STATE_DIR },
    statePathOnHost: local.inspect.Mounts.find(({ Destination }) => Destination === STATE_DIR)
      ?.Source,
    docker,
    mayPrune: () => isImageCleanupOn(context.identity.table),
    onChange,
    log,
    signal,
  })

  let reportedOverload: string | undefined
  const onLoadSample = (): void => {
    const replicas = [...(state.observed?.replicas.values() ?? [])]
    // The time that an unhealthy replica has left runs out without any event.
    const mayBeExcused = replicas.some(({ failsHealthCheck }) => failsHealthCheck)
    if (mayBeExcused || load.overload() !== reportedOverload) onChange()
    reportedOverload = load.overload()
  }

  return {
    assess: () =>
      assessHealth(state.observed, engine.outage(), disks.warnings(), {
        isStrained: load.isStrained(),
        overload: load.overload(),
        now: monotonicNow(),
        systemNow: Date.now(),
      }),
    measurements: (): HostMeasurements => ({
      isEngineUp: engine.outage() === undefined,
      disks: disks.disks().map(toDiskMeasurement),
    }),
    onObserved: engine.onObserved,
    onPassFailed: engine.onPassFailed,
    loops: [engine.run, disks.run, () => load.run(onLoadSample, signal)],
  }
}

const toDiskMeasurement = (disk: DiskSpace): HostMeasurements['disks'][number] => ({
  name: disk.name,
  isLow: isDiskLow(disk),
  freeBytes: disk.bytes.free,
  ...(disk.inodes.total > 0 && { freeInodes: disk.inodes.free }),
})
