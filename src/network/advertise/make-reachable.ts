/*
 * Carries out a reachability decision: probes the host's address and starts the relay where these are
 * needed, and returns what the node then advertises.
 */

import { type HelperContext, runNodeHelper } from '../../drivers/docker/helpers/node-helper.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { describeError, isRetryable } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import { NetworkError } from '../errors.ts'
import { type AdvertiseResult, type HostAdvertisement, toAdvertisement } from './advertisement.ts'
import type { LocalNetworkFacts } from './collect-facts.ts'
import { decideReachability, type ReachabilityDecision } from './decide-reachability.ts'
import { ensureRelay, type RelayDocker } from './relay/relay.ts'
import type { RelaySpec } from './relay/relay-container.ts'

/** The node's engine, and the labels for each kind of auxiliary container that the node starts. */
export type AdvertiseEngine = {
  docker: RelayDocker
  node: RelaySpec['node']
  labels: Record<'relay' | 'hostAddress' | 'sourcePort' | 'redirect', Record<string, string>>
}

/** `away` says why other hosts cannot reach the address at the moment. */
export type ResolvedHostAddress = HostAdvertisement & { away?: string }

export type MakeReachableOptions = {
  /** Collects the current inputs of the decision. */
  facts(): Promise<LocalNetworkFacts>
  engine: AdvertiseEngine | undefined
  /** `configured` is the address that the user has set, if any. */
  hostAddress(configured: string | undefined): Promise<ResolvedHostAddress>
  /** Whether the result of `hostAddress` may have a `bind_ip`. */
  mayBind: boolean
  log: Logger
  signal: AbortSignal
}

const ENGINE_ONLY = 'other hosts cannot reach this node'

/** A range that neither Docker's random ports nor the nodes' published ports use. */
const SOURCE_PORTS = '32768-49151'

const SCRIPT = embedScript('./source-port.sh', import.meta.url)

/** Decides how this node is reached, and sets that up. Rejects if it is not possible right now. */
export const makeReachable = async (options: MakeReachableOptions): Promise<AdvertiseResult> => {
  const facts = await options.facts()
  return applyDecision(options, facts, decideReachability(facts))
}

/**
 * Like `makeReachable`, but does not hold up the start: on failure the node is reachable only on its
 * own engine, and `problem` says why.
 */
export const makeReachableAtStartup = async (
  options: MakeReachableOptions,
): Promise<AdvertiseResult> => {
  const facts = await retryBriefly(options.facts, options.signal)
  const decision = decideReachability(facts)
  try {
    return await applyDecision(options, facts, decision)
  } catch (error) {
    if (options.signal.aborted) throw error
    const problem = `${ENGINE_ONLY}: ${describeError(error)}`
    const onEngine = decideReachability({
      ...facts,
      configured: { ...facts.configured, reach: 'engine' },
    })
    const { advertisement, release } = toAdvertisement(facts, onEngine)
    return { advertisement: { ...advertisement, problem }, warnings: decision.warnings, release }
  }
}

const applyDecision = async (
  options: MakeReachableOptions,
  facts: LocalNetworkFacts,
  decision: ReachabilityDecision,
): Promise<AdvertiseResult> => {
  const { engine, log } = options
  const usesContainerAddress = decision.at === 'own' || !engine
  if (usesContainerAddress && facts.hasNoRoute && facts.configured.serf_ip === undefined)
    throw noAddressError()
  const result = usesContainerAddress
    ? toAdvertisement(facts, decision)
    : await publishOnHost({ ...options, engine }, facts, decision)
  const { reach, serf_ip, serf_port, peer_port, relay } = result.advertisement
  const relayed = relay?.ports.map(({ container, protocol }) => `${container}/${protocol}`)
  log.info({ peer_port, relayed }, `reach: ${reach}, ${serf_ip}:${serf_port}; ${decision.why}`)
  return result
}

const noAddressError = (): NetworkError =>
  new NetworkError(
    'host-address',
    'determine the address of this node: there is no default route; set SERF_IP',
    { retryable: true },
  )

const publishOnHost = async (
  { engine, hostAddress, mayBind, log, signal }: MakeReachableOptions & { engine: AdvertiseEngine },
  facts: LocalNetworkFacts,
  decision: ReachabilityDecision,
): Promise<AdvertiseResult> => {
  const { docker, node, labels } = engine
  const { relay } = decision
  const target = facts.container?.networks.find(({ name }) => name === relay?.network)?.ip ?? ''
  const sourcePort = { docker, node, labels: labels.sourcePort, signal }
  const resolving = hostAddress(decision.serf_ip).then(({ away, ...host }) => {
    // Docker cannot bind a port to it, and a clone that advertised it would pass for the original.
    if (away !== undefined && (host.bind_ip !== undefined || decision.serf_ip === undefined))
      throw new NetworkError('host-address', away, { retryable: true })
    return host
  })
  const startRelay = async (ports: NonNullable<typeof relay>) => {
    const bindAddress = mayBind ? (await resolving).bind_ip : undefined
    const spec = { node, labels: labels.relay, ...ports, target, bindAddress }
    return retryBriefly(() => ensureRelay(docker, spec, signal), signal)
  }
  // Each step starts a container, so they run in parallel.
  const [address, relayResult] = await Promise.allSettled([
    resolving,
    relay && startRelay(relay),
    retryBriefly(() => changeSourcePort(sourcePort, facts.listen.gossip), signal).catch((error) => {
      // Not fatal: gossip falls back to TCP where it matters.
      log.warn({ error: describeError(error) }, 'UDP from other hosts may be lost after a restart')
    }),
  ])
  // A relay that did start is reused by the next attempt.
  if (address.status === 'rejected') throw address.reason
  const host = address.value
  if (relayResult.status === 'fulfilled')
    return toAdvertisement(facts, decision, { host, ...relayResult.value })
  if (decision.serf_port === undefined) throw relayResult.reason
  // Gossip works without the relay, which `superviseRelay` retries and reports.
  return toAdvertisement(facts, decision, { host })
}

const RETRY_WINDOW_MS = 6_000

/** Retries a call on retryable errors, for up to six seconds. */
export const retryBriefly = async <T>(call: () => Promise<T>, signal: AbortSignal): Promise<T> => {
  const deadline = performance.now() + RETRY_WINDOW_MS
  for (let attempt = 1; ; attempt++) {
    try {
      return await call()
    } catch (error) {
      if (signal.aborted || !isRetryable(error) || performance.now() > deadline) throw error
      await pause(500 * attempt, signal)
    }
  }
}

/**
 * Makes outgoing gossip use a source port other than the published one. Otherwise the host's
 * connection tracking treats incoming packets as replies, and sends them to this node's address from
 * before a restart, or to another node on the host. The rule lives in the node's network namespace.
 */
const changeSourcePort = async (helper: HelperContext, port: number): Promise<void> => {
  const line = await runNodeHelper(helper, 'source-port', {
    Entrypoint: ['/bin/sh', '-c', SCRIPT, 'sh'],
    Cmd: [String(port), SOURCE_PORTS],
    HostConfig: { NetworkMode: `container:${helper.node.id}`, CapAdd: ['NET_ADMIN', 'NET_RAW'] },
  })
  if (line === 'ready') return
  const reason = line ?? 'the helper container printed nothing'
  throw new NetworkError('relay', `change the source port of gossip: ${reason}`, {
    retryable: line === undefined,
  })
}
