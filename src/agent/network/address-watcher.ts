import { rejoin } from '../../cluster/join/rejoin.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createSerialQueue, createWaker, runTogether } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { untilAborted } from '../../lib/time.ts'
import { decideReachability } from '../../network/advertise/decide-reachability.ts'
import { localAddresses, watchLocalAddresses } from '../../network/advertise/local-address.ts'
import { makeReachable, probeHostAddressWithRetry } from '../../network/advertise/make-reachable.ts'
import { isGossipBoundToAddress } from '../../network/advertise/published-ports.ts'
import { retryUntilReachable } from '../../network/advertise/retry-until-reachable.ts'
import { watchAdvertiseAddress } from '../../network/advertise/watch-address.ts'
import { watchReachability } from '../../network/advertise/watch-reachability.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { Settings } from '../../spec/types.ts'
import { type BootRecord, saveBoot, withNewAddress } from '../node/boot.ts'
import { type LocalEngine, refreshLocalEngine } from '../node/local-node.ts'
import { stopSerf } from '../serf/serf-service.ts'
import {
  createEngineNeighborFinder,
  findRemoteAddresses,
  toAdvertiseOptions,
  toHelperEngine,
} from './advertise-context.ts'

type AddressWatcherOptions = {
  settings: Settings
  boot: BootRecord
  engine: LocalEngine | undefined
  /** The number of live members. */
  members(): number
  /** Whether a TCP connection to this `ip:port` succeeds. */
  answers(address: string): Promise<boolean>
  onProblem(problem: string): void
  /** Called when others may be unable to reach the node on its networks, else with undefined. */
  onWarning(warning: string | undefined): void
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
  log: Logger
  signal: AbortSignal
}

/** Makes the node leave and rejoin when its advertise address changes. Runs until the signal aborts. */
export const rejoinOnAddressChange = async (options: AddressWatcherOptions): Promise<void> => {
  const { settings, boot, engine, answers, onProblem, onWarning, restart, log, signal } = options
  const neighbors = engine && createEngineNeighborFinder(engine, settings.cluster)
  const advertiseOptions = async () => {
    const currentEngine = engine && (await refreshLocalEngine(engine))
    const isOnHostNetwork = currentEngine?.inspect.HostConfig.NetworkMode === 'host'
    const pinnedSettings = { ...settings, ...(isOnHostNetwork && pinCurrentPorts(boot)) }
    const { name, serf_ip, problem } = boot
    const advertised = problem === undefined ? serf_ip : undefined
    return toAdvertiseOptions({
      settings: pinnedSettings,
      engine: currentEngine,
      name,
      neighbors,
      advertised,
      log,
      signal,
    })
  }
  const resolveAddress = async () => (await makeReachable(await advertiseOptions())).advertisement
  const serialize = createSerialQueue()
  const rejoinIfMoved = () =>
    serialize(
      async () =>
        !signal.aborted &&
        rejoin({
          name: boot.name,
          advertised: boot,
          hasProblem: boot.problem !== undefined,
          stopSerf,
          save: (next) => saveBoot(withNewAddress(boot, next)),
          resolveAddress,
          restart,
          log,
        }),
    )
  if (boot.problem !== undefined) {
    return retryUntilReachable({
      problem: boot.problem,
      tryAgain: rejoinIfMoved,
      onProblem,
      log,
      signal,
    })
  }
  // If the user chose the address, by SERF_IP or by publishing ports at it, only the user changes it.
  if (
    settings.serf_ip !== undefined ||
    isGossipBoundToAddress(boot, engine?.inspect.NetworkSettings.Ports)
  ) {
    return untilAborted(signal)
  }
  const wake = createWaker()
  const watchOwnEngine = (engine: LocalEngine, signal: AbortSignal) =>
    runTogether(signal, [
      (signal) =>
        watchReachability({
          advertised: boot,
          decide: async () => decideReachability(await (await advertiseOptions()).facts()),
          onChanged: rejoinIfMoved,
          onWarning,
          wake,
          log,
          signal,
          members: options.members,
        }),
      (signal) =>
        wakeOnDockerEvent({ ...engine, event: 'start', label: LABEL.image, wake, log, signal }),
      (signal) => watchLocalAddresses(wake.now, signal),
    ])
  await runTogether(signal, [
    (signal) => (engine && boot.reach === 'engine' ? watchOwnEngine(engine, signal) : undefined),
    (signal) =>
      watchAdvertiseAddress({
        advertised: { ...boot, at: boot.ports_at },
        hostAddress: async () => {
          if (!engine) return boot.serf_ip
          const towards = await findRemoteAddresses(settings, engine)
          return probeHostAddressWithRetry(toHelperEngine(engine, boot), { towards, signal })
        },
        onMoved: rejoinIfMoved,
        localAddresses,
        answers,
        log,
        signal,
      }),
  ])
}

/** Pins the node's current ports as if configured. On the host network they would look taken. */
const pinCurrentPorts = ({ bind_port, rpc_port, peer_bind }: BootRecord) => ({
  serf_port: bind_port,
  rpc_port,
  peer_port: peer_bind,
  given_ports: ['serf_port' as const, 'rpc_port' as const, 'peer_port' as const],
})
