import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { NetworkError } from '../errors.ts'
import type { AdvertiseResult } from './advertisement.ts'
import { toAdvertisement } from './advertisement.ts'
import type { LocalNetworkFacts } from './collect-facts.ts'
import type { ReachabilityDecision } from './decide-reachability.ts'
import { decideReachability } from './decide-reachability.ts'
import { probeHostAddress } from './host-address.ts'
import type { RelayDocker } from './relay/relay.ts'
import { ensureRelay } from './relay/relay.ts'
import type { RelaySpec } from './relay/relay-container.ts'
import { changeSourcePort } from './source-port.ts'

/** The engine of this node, and what the containers get that the node starts to be reached. */
export type AdvertiseEngine = {
  docker: RelayDocker
  node: RelaySpec['node']
  labels: Record<'relay' | 'hostAddress' | 'sourcePort' | 'redirect', Record<string, string>>
}

export type MakeReachableOptions = {
  /** Everything that the decision depends on, as it is now. */
  facts(): Promise<LocalNetworkFacts>
  engine: AdvertiseEngine | undefined
  log: Logger
  signal: AbortSignal
}

const ENGINE_ONLY = 'other hosts cannot reach this node'

/** Finds out how this node is to be reached and sees to it. Rejects when that is not possible now. */
export const makeReachable = async (options: MakeReachableOptions): Promise<AdvertiseResult> => {
  const facts = await options.facts()
  return make(options, facts, decideReachability(facts))
}

/**
 * As `ownReach`, for a node that starts and does not wait for what is not possible now: it begins on its
 * own engine only, and `problem` says why.
 */
export const makeReachableAtStartup = async (
  options: MakeReachableOptions,
): Promise<AdvertiseResult> => {
  const facts = await retryBriefly(options.facts, options.signal)
  const found = decideReachability(facts)
  try {
    return await make(options, facts, found)
  } catch (error) {
    if (options.signal.aborted) throw error
    const problem = `${ENGINE_ONLY}: ${describeError(error)}`
    const onEngine = decideReachability({ ...facts, given: { ...facts.given, reach: 'engine' } })
    const { own, release } = toAdvertisement(facts, onEngine)
    return { own: { ...own, problem }, warnings: found.warnings, release }
  }
}

/** The host's address, asked for again when the engine is busy. */
export const probeHostAddressWithRetry = (
  { docker, node, labels }: AdvertiseEngine,
  { towards, signal }: { towards: readonly string[]; signal: AbortSignal },
): Promise<string> =>
  retryBriefly(
    () => probeHostAddress({ docker, node, labels: labels.hostAddress, towards, signal }),
    signal,
  )

const make = async (
  options: MakeReachableOptions,
  facts: LocalNetworkFacts,
  found: ReachabilityDecision,
): Promise<AdvertiseResult> => {
  const { engine, log } = options
  const isOwn = found.at === 'own' || !engine
  if (isOwn && facts.isUnsure && facts.given.serf_ip === undefined) throw noAddress()
  const made = isOwn
    ? toAdvertisement(facts, found)
    : await publish({ ...options, engine }, facts, found)
  const { reach, serf_ip, serf_port, peer_port, relay } = made.own
  const relayed = relay?.ports.map(({ container, protocol }) => `${container}/${protocol}`)
  log.info({ peer_port, relayed }, `reach: ${reach}, ${serf_ip}:${serf_port}; ${found.why}`)
  return made
}

const noAddress = (): NetworkError =>
  new NetworkError(
    'host-address',
    'find out the address of this node: there is no default route; set SERF_IP',
    {
      retryable: true,
    },
  )

const publish = async (
  { engine, log, signal }: MakeReachableOptions & { engine: AdvertiseEngine },
  facts: LocalNetworkFacts,
  decision: ReachabilityDecision,
): Promise<AdvertiseResult> => {
  const { docker, node, labels } = engine
  const { relay } = decision
  const target = facts.container?.networks.find(({ name }) => name === relay?.network)?.ip ?? ''
  const sourcePort = { docker, node, labels: labels.sourcePort, signal }
  // The engine has to start a container for each of them.
  const [address, made] = await Promise.allSettled([
    decision.serf_ip ?? probeHostAddressWithRetry(engine, { towards: facts.seeds, signal }),
    relay &&
      retryBriefly(
        () => ensureRelay(docker, { node, labels: labels.relay, ...relay, target }, signal),
        signal,
      ),
    retryBriefly(() => changeSourcePort(sourcePort, facts.listen.gossip), signal).catch((error) => {
      // Gossip falls back to TCP where it matters.
      log.warn({ error: describeError(error) }, 'UDP from other hosts may be lost after a restart')
    }),
  ])
  // A relay that was made is found at the next try.
  if (address.status === 'rejected') throw address.reason
  const serf_ip = address.value
  if (made.status === 'fulfilled')
    return toAdvertisement(facts, decision, { serf_ip, ...made.value })
  if (decision.serf_port === undefined) throw made.reason
  // Gossip comes through without the relay, which `keepRelay` tries again and reports.
  return toAdvertisement(facts, decision, { serf_ip })
}

const WITHIN_MS = 6_000

/** Repeats a call that fails for a reason that may pass, for up to six seconds. */
export const retryBriefly = async <T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> => {
  const until = performance.now() + WITHIN_MS
  for (let tries = 1; ; tries++) {
    try {
      return await call()
    } catch (error) {
      const isPassing = error instanceof SerfnodeError && error.retryable
      if (signal.aborted || !isPassing || performance.now() > until) throw error
      await pause(500 * tries, signal)
    }
  }
}
