import { rm } from 'node:fs/promises'
import { rejoin } from '../../cluster/join/rejoin.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createSerialQueue, createWaker } from '../../lib/async.ts'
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
import { SERF_CONFIG_FILE } from '../node/paths.ts'
import { stopSerf } from '../serf/serf-service.ts'
import {
  createEngineNeighbourFinder,
  findRemoteAddresses,
  toAdvertiseOptions,
  toHelperEngine,
} from './advertise-context.ts'

export type AddressWatcherOptions = {
  settings: Settings
  boot: BootRecord
  engine: LocalEngine | undefined
  /** How many members are alive. */
  members(): number
  /** Whether somebody takes a TCP connection at this `address:port`. */
  answers(address: string): Promise<boolean>
  onProblem(problem: string): void
  /** Why others may not reach the node on its networks, and undefined when they do. */
  onWarning(warning: string | undefined): void
  /** Ends the agent, for its supervisor to start it again. */
  restart(): void
  log: Logger
  signal: AbortSignal
}

/** Has the node leave and join again when it is reached at another address; until the signal aborts. */
export const rejoinOnAddressChange = async (options: AddressWatcherOptions): Promise<void> => {
  const { settings, boot, engine, answers, onProblem, onWarning, restart, log, signal } = options
  const neighbors = engine && createEngineNeighbourFinder(engine, settings.cluster)
  const parts = async () => {
    const now = engine && (await refreshLocalEngine(engine))
    const isOnHost = now?.inspect.HostConfig.NetworkMode === 'host'
    const kept = { ...settings, ...(isOnHost && portsOf(boot)) }
    const { name, serf_ip, problem } = boot
    const advertised = problem === undefined ? serf_ip : undefined
    return toAdvertiseOptions({
      settings: kept,
      engine: now,
      name,
      neighbors,
      advertised,
      log,
      signal,
    })
  }
  const reach = async () => (await makeReachable(await parts())).own
  const alone = createSerialQueue()
  const moveOn = () =>
    alone(
      async () =>
        !signal.aborted &&
        rejoin({
          name: boot.name,
          advertised: boot,
          hasProblem: boot.problem !== undefined,
          stopSerf,
          removeConfig: () => rm(SERF_CONFIG_FILE, { force: true }),
          save: (next) => saveBoot(withNewAddress(boot, next)),
          reach,
          restart,
          log,
        }),
    )
  if (boot.problem !== undefined) {
    return retryUntilReachable({ problem: boot.problem, tryAgain: moveOn, onProblem, log, signal })
  }
  // An address that the user gave, or published the ports at, is the user's to change.
  if (
    settings.serf_ip !== undefined ||
    isGossipBoundToAddress(boot, engine?.inspect.NetworkSettings.Ports)
  ) {
    return untilAborted(signal)
  }
  const wake = createWaker()
  const following = engine &&
    boot.reach === 'engine' && [
      watchReachability({
        advertised: boot,
        decide: async () => decideReachability(await (await parts()).facts()),
        onChanged: moveOn,
        onWarning,
        wake,
        log,
        signal,
        members: options.members,
      }),
      wakeOnDockerEvent({ ...engine, event: 'start', label: LABEL.image, wake, log, signal }),
      watchLocalAddresses(wake.now, signal),
    ]
  await Promise.all([
    ...(following || []),
    watchAdvertiseAddress({
      advertised: { ...boot, at: boot.ports_at },
      hostAddress: async () => {
        if (!engine) return boot.serf_ip
        const towards = await findRemoteAddresses(settings, engine)
        return probeHostAddressWithRetry(toHelperEngine(engine, boot), { towards, signal })
      },
      onMoved: moveOn,
      localAddresses,
      answers,
      log,
      signal,
    }),
  ])
}

/** The node's present ports, as if the user had given them: on the host's network they look taken. */
const portsOf = ({ bind_port, rpc_port, peer_bind }: BootRecord) => ({
  serf_port: bind_port,
  rpc_port,
  peer_port: peer_bind,
  given_ports: ['serf_port' as const, 'rpc_port' as const, 'peer_port' as const],
})
