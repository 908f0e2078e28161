import { rm } from 'node:fs/promises'
import { LABEL } from '../children/labels.ts'
import { rejoin } from '../cluster/rejoin.ts'
import type { Settings } from '../config/types.ts'
import { inTurn } from '../lib/in-turn.ts'
import type { Logger } from '../lib/log.ts'
import { untilAborted } from '../lib/wait.ts'
import { waker } from '../lib/waker.ts'
import { decide } from '../reach/decide.ts'
import { followAddress } from '../reach/follow-address.ts'
import { followReach } from '../reach/follow-reach.ts'
import { ownAddresses } from '../reach/own-address.ts'
import { askHost, ownReach } from '../reach/own-reach.ts'
import { isBound } from '../reach/published.ts'
import { ringOn } from '../reach/ring-on.ts'
import { untilReached } from '../reach/until-reached.ts'
import { watchAddresses } from '../reach/watch-addresses.ts'
import { type Boot, movedBoot, saveBoot } from './boot.ts'
import { inspectOwn, type OwnEngine } from './own-node.ts'
import { SERF_CONFIG_FILE } from './paths.ts'
import { findBeside, othersOf, reachEngine, reachParts } from './reach-parts.ts'
import { stopSerf } from './serf-service.ts'

export type NodeAddressOptions = {
  settings: Settings
  boot: Boot
  engine: OwnEngine | undefined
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
export const keepAddress = async (options: NodeAddressOptions): Promise<void> => {
  const { settings, boot, engine, answers, onProblem, onWarning, restart, log, signal } = options
  const beside = engine && findBeside(engine, settings.cluster)
  const parts = async () => {
    const now = engine && (await inspectOwn(engine))
    const isOnHost = now?.inspect.HostConfig.NetworkMode === 'host'
    const kept = { ...settings, ...(isOnHost && portsOf(boot)) }
    const { name, serf_ip, problem } = boot
    const told = problem === undefined ? serf_ip : undefined
    return reachParts({ settings: kept, engine: now, name, beside, told, log, signal })
  }
  const reach = async () => (await ownReach(await parts())).own
  const alone = inTurn()
  const moveOn = () =>
    alone(
      async () =>
        !signal.aborted &&
        rejoin({
          name: boot.name,
          told: boot,
          hasProblem: boot.problem !== undefined,
          stopSerf,
          removeConfig: () => rm(SERF_CONFIG_FILE, { force: true }),
          save: (next) => saveBoot(movedBoot(boot, next)),
          reach,
          restart,
          log,
        }),
    )
  if (boot.problem !== undefined) {
    return untilReached({ problem: boot.problem, reached: moveOn, onProblem, log, signal })
  }
  // An address that the user gave, or published the ports at, is the user's to change.
  if (settings.serf_ip !== undefined || isBound(boot, engine?.inspect.NetworkSettings.Ports)) {
    return untilAborted(signal)
  }
  const wake = waker()
  const following = engine &&
    boot.reach === 'engine' && [
      followReach({
        told: boot,
        decide: async () => decide(await (await parts()).facts()),
        onChanged: moveOn,
        onWarning,
        wake,
        log,
        signal,
        members: options.members,
      }),
      ringOn({ ...engine, event: 'start', label: LABEL.image, wake, log, signal }),
      watchAddresses(wake.now, signal),
    ]
  await Promise.all([
    ...(following || []),
    followAddress({
      told: { ...boot, at: boot.ports_at },
      hostAddress: async () => {
        if (!engine) return boot.serf_ip
        const towards = await othersOf(settings, engine)
        return askHost(reachEngine(engine, boot), { towards, signal })
      },
      onMoved: moveOn,
      ownAddresses,
      answers,
      log,
      signal,
    }),
  ])
}

/** The node's present ports, as if the user had given them: on the host's network they look taken. */
const portsOf = ({ bind_port, rpc_port, peer_bind }: Boot) => ({
  serf_port: bind_port,
  rpc_port,
  peer_port: peer_bind,
  given_ports: ['serf_port' as const, 'rpc_port' as const, 'peer_port' as const],
})
