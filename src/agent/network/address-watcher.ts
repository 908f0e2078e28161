import { rejoin } from '../../cluster/join/rejoin.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createSerialQueue, createWaker, runTogether } from '../../lib/async.ts'
import { untilAborted } from '../../lib/time.ts'
import { decideReachability } from '../../network/advertise/decide-reachability.ts'
import { localAddresses, watchLocalAddresses } from '../../network/advertise/local-address.ts'
import { makeReachable } from '../../network/advertise/make-reachable.ts'
import { isGossipBoundToAddress } from '../../network/advertise/published-ports.ts'
import { watchAdvertiseAddress } from '../../network/advertise/watch-address.ts'
import { watchReachability } from '../../network/advertise/watch-reachability.ts'
import { LABEL } from '../../runtime/labels.ts'
import { type BootRecord, saveBoot, withHostAddress, withNewAddress } from '../node/boot.ts'
import { type LocalEngine, refreshLocalEngine } from '../node/local-node.ts'
import { stopSerf } from '../serf/serf-service.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import { createEngineNeighborFinder, toAdvertiseOptions } from './advertise-context.ts'

type AddressWatcherOptions = Pick<
  NodeContext,
  'settings' | 'boot' | 'engine' | 'log' | 'signal'
> & {
  /** The number of live members. */
  members(): number
  /** Whether a TCP connection to this `ip:port` succeeds. */
  answers(address: string): Promise<boolean>
  /** A number that changes whenever another node sends something to this one's peer channel. */
  received(): number
  /** Whether a member that this node reaches has just failed to reach it. */
  isUnreached(): boolean
  onProblem(problem: string | undefined): void
  /** Called when others may be unable to reach the node on its networks, else with undefined. */
  onWarning(warning: string | undefined): void
  /** Exits the agent, so that its supervisor restarts it. */
  restart(): void
}

const NOT_APPLIED = 'the new address or cluster_bind of this host is not applied yet'

/** Makes the node leave and rejoin when its advertise address changes. Runs until the signal aborts. */
export const rejoinOnAddressChange = async (options: AddressWatcherOptions): Promise<void> => {
  const { settings, boot, engine, answers, onProblem, onWarning, restart, log, signal } = options
  const neighbors = engine && createEngineNeighborFinder(engine, settings.cluster)
  const advertiseOptions = async () => {
    const currentEngine = engine && (await refreshLocalEngine(engine))
    const isOnHostNetwork = currentEngine?.inspect.HostConfig.NetworkMode === 'host'
    const pinnedSettings = { ...settings, ...(isOnHostNetwork && pinCurrentPorts(boot)) }
    const { name, serf_ip, problem } = boot
    const advertised = problem === undefined && !options.isUnreached() ? serf_ip : undefined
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
  // If the user chose the address, by SERF_IP or by publishing ports at it, only the user changes it.
  const isBoundByUser = isGossipBoundToAddress(boot, engine?.inspect.NetworkSettings.Ports)
  const configured = settings.serf_ip ?? (isBoundByUser ? boot.serf_ip : undefined)
  const isPublished = boot.ports_at === 'host' && boot.problem === undefined
  let isAway = false
  const reportAway = (problem: string | undefined): void => {
    if (isAway || problem !== undefined) onProblem(problem)
    isAway = problem !== undefined
  }
  const probeHost = async () => {
    const { hostAddress } = await advertiseOptions()
    const { away, ...host } = await hostAddress(configured)
    reportAway(away)
    return host
  }
  /** A node keeps its published port numbers. The restarted agent rebinds them if `bind_ip` has changed. */
  const readvertise = async (): Promise<boolean> => {
    const next = isPublished
      ? withHostAddress(boot, await probeHost())
      : (await makeReachable(await advertiseOptions())).advertisement
    const isRebound = next.bind_ip !== boot.bind_ip || next.address_inputs !== boot.address_inputs
    if (isPublished && isRebound && next.serf_ip === boot.serf_ip) {
      await saveBoot(withHostAddress(boot, { ...next, serf_ip: boot.serf_ip }))
      restart()
      return true
    }
    return rejoin({
      name: boot.name,
      advertised: boot,
      hasProblem: boot.problem !== undefined,
      stopSerf,
      save: (moved) => saveBoot(withNewAddress(boot, moved)),
      resolveAddress: async () => next,
      restart,
      log,
    })
  }
  const serialize = createSerialQueue()
  const rejoinIfMoved = () => serialize(async () => !signal.aborted && readvertise())
  // Only the inputs of a host change while its container runs.
  const readInputs = async () => (await import('./host-address.ts')).readAddressInputs(settings)
  const isOutdated = isPublished && settings.host && boot.address_inputs !== (await readInputs())
  if (isOutdated && (await rejoinIfMoved().catch(() => false))) return untilAborted(signal)
  const problem = boot.problem ?? (isOutdated ? NOT_APPLIED : undefined)
  if (problem !== undefined) {
    const { retryUntilReachable } = await import('../../network/advertise/retry-until-reachable.ts')
    return retryUntilReachable({ problem, tryAgain: rejoinIfMoved, onProblem, log, signal })
  }
  if (configured !== undefined) return untilAborted(signal)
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
        hostAddress: async () => (await serialize(probeHost)).serf_ip,
        received: options.received,
        onReached: () => reportAway(undefined),
        isUnreached: () => boot.reach === 'hosts' && options.isUnreached(),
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
