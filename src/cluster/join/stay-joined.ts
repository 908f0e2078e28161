import type { RefusalReason } from '../../drivers/serf/refusal-reason.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { formatStep } from '../../lib/steps.ts'
import { monotonicNow, pause } from '../../lib/time.ts'
import { gossipAddress, type JoinCandidate, type LostMember, planJoins } from './join-targets.ts'
import type { ResolvedSeeds } from './seeds.ts'

export type StayJoinedOptions = {
  self: string
  /** Asks Serf to join. Blocks for up to 10 s on an address that does not answer. */
  join(addresses: string[]): Promise<number>
  members(): readonly JoinCandidate[]
  /** Yields at least once for each change of the members, until the signal aborts. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
  seeds(): Promise<ResolvedSeeds>
  /** Whether a peer is configured. */
  hasPeer: boolean
  /** Members that disappeared without leaving. */
  lost(): readonly LostMember[]
  /** Waits `ms`, or less if the caller wants an immediate join. */
  wait(ms: number, signal: AbortSignal): Promise<void>
  /** Called when a seed cannot be joined, and with undefined once it can. */
  onProblem(peer: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  random?: () => number
  now?: () => number
  reachable?: (address: string) => Promise<boolean>
  sleep?: (ms: number, signal: AbortSignal) => Promise<void>
}

/** The interval during the first `STARTUP_ROUNDS` rounds, while the node is alone. */
const STARTUP_INTERVAL_MS = 500
const STARTUP_ROUNDS = 20
/** The interval while a seed or member is missing. */
const MISSING_INTERVAL_MS = 4_000
const CONNECT_TIMEOUT_MS = 1_000
/** A wait that ends more than this early was interrupted on purpose. */
const TIMER_TOLERANCE_MS = 20
/**
 * The intervals between state exchanges after a member has joined; the last one repeats. One
 * exchange is not enough for fifty nodes that start together to all see each other.
 */
const EXCHANGE_INTERVALS_MS = [2_000, 3_000, 5_000, 30_000]
/**
 * After a partition, the first exchange only tells each side that the other considers it dead. Its
 * refutation is not gossiped to members that it considers dead itself, so that takes another one.
 */
const MAX_JOINS_AFTER_PARTITION = 3
const REJOIN_DELAY_MS = 400
/** If this many joins in a row bring no member, the address is another one of this node. */
const SELF_JOIN_THRESHOLD = 4

type PeerProblemLogOptions = {
  log: Logger
  /** Called with undefined when the problem with a peer is resolved. */
  onProblem(peer: string, problem: string | undefined): void
}

const TOKEN_HINT = formatStep({
  text: 'use the token of its cluster, printed on any node there with',
  command: 'serfnode token',
  is_local: true,
})
const GOSSIP_PORT_HINT = 'the gossip port is 7946 unless it was changed'

const PROBLEMS: Readonly<Record<RefusalReason, string>> = {
  'other-key': `belongs to another cluster than this node, or has a newer gossip key: ${TOKEN_HINT}`,
  'unwanted-key': `belongs to an encrypted cluster, but this node has no secret (SERFNODE_INSECURE=1): ${TOKEN_HINT}`,
  // Serf reports this for other programs too, because it reads only the first byte of the answer.
  'no-key': `is not encrypted (SERFNODE_INSECURE=1), or is not a Serf port (${GOSSIP_PORT_HINT}); this node uses encryption and does not join it`,
  // Omits Serf's message: it contains the source port, so every attempt would look like a new problem.
  unreadable: `accepts connections but does not answer like Serf; ${GOSSIP_PORT_HINT}`,
}

/**
 * Keeps this node joined until the signal aborts. Joins every few seconds while a seed or member is
 * missing, and occasionally otherwise. A join forces a full state exchange, which Serf may delay
 * by a minute, and heals partitions that have lasted longer than Serf remembers failed members.
 */
export const stayJoined = async (options: StayJoinedOptions): Promise<void> => {
  const { self, signal, random = Math.random, now = monotonicNow } = options
  const { report, retain } = createPeerProblemLog(options)
  const watching = watchChanges(options, retain)
  const mayLeave = (member: JoinCandidate): boolean => member.tags?.['stopping'] !== undefined
  const lastTriedAt = new Map<string, number>()
  const jitter = (ms: number): number => ms * (0.85 + 0.3 * random())
  let exchanges = 0
  let exchangeAt = Number.NEGATIVE_INFINITY
  const scheduleExchange = (count: number): void => {
    exchanges = Math.min(count, EXCHANGE_INTERVALS_MS.length - 1)
    exchangeAt = now() + jitter(EXCHANGE_INTERVALS_MS[exchanges] ?? 0)
  }
  let previousMissingCount = 0
  let isWoken = false
  const fruitlessJoins = new Map<string, number>()
  const isSelf = (address: string): boolean =>
    (fruitlessJoins.get(address) ?? 0) >= SELF_JOIN_THRESHOLD ||
    options.members().some((member) => member.id === self && gossipAddress(member) === address)
  for (let round = 0; !signal.aborted; round++) {
    const seeds = await options.seeds()
    for (const host of seeds.unknown) {
      report(
        host,
        `PEER ${host} is not found: no container on this Docker engine has this name, and DNS does not resolve it; trying again`,
      )
    }
    // An early wake-up means that Serf has restarted or a missing member has answered.
    const isExchange = isWoken || now() >= exchangeAt
    const { alone, missing, targets, nextMs } = planJoins({
      self,
      members: options.members(),
      seeds,
      lost: options.lost(),
      mayLeave,
      triedAt: (address) => lastTriedAt.get(address),
      now: now(),
      isExchange,
      random,
    })
    if (!alone) fruitlessJoins.clear()
    // Warn only if all seeds are this node: every node may be given the same list of all nodes.
    const hasOnlySelfAsPeer =
      options.hasPeer && alone && seeds.unknown.length === 0 && seeds.addresses.every(isSelf)
    // Lost members are reported as a partition. A warning here would last forever for a dead one.
    const isReportable = (peer: string): boolean =>
      seeds.unknown.includes(peer) ||
      (hasOnlySelfAsPeer && seeds.addresses.includes(peer)) ||
      (targets.includes(peer) && (alone || seeds.addresses.includes(peer)))
    retain(isReportable)
    if (hasOnlySelfAsPeer)
      for (const address of seeds.addresses) report(address, describeSelfJoin(address))
    const lost = new Set(options.lost().map(gossipAddress))
    for (const address of lastTriedAt.keys()) if (!lost.has(address)) lastTriedAt.delete(address)
    for (const target of targets) lastTriedAt.set(target, now())
    await Promise.all(
      targets.map(async (target) => {
        const shouldReport = isReportable(target) && !(hasOnlySelfAsPeer && isSelf(target))
        const isJoined = await joinAddress(target, options, shouldReport ? report : () => {})
        if (isJoined && alone) fruitlessJoins.set(target, (fruitlessJoins.get(target) ?? 0) + 1)
        else fruitlessJoins.delete(target)
      }),
    )
    if (alone || isWoken || missing.length < previousMissingCount) scheduleExchange(0)
    else if (isExchange) scheduleExchange(exchanges + 1)
    previousMissingCount = missing.length
    const intervalMs = alone && round < STARTUP_ROUNDS ? STARTUP_INTERVAL_MS : MISSING_INTERVAL_MS
    const isMissing = alone || missing.length > 0
    const roundMs = isMissing ? jitter(intervalMs) : nextMs
    const waitMs = Math.max(0, Math.min(roundMs, exchangeAt - now()))
    const waitStartedAt = now()
    await options.wait(waitMs, signal)
    isWoken = now() - waitStartedAt < waitMs - TIMER_TOLERANCE_MS
  }
  await watching
}

/** Clears a peer's problem as soon as it has joined us, without waiting for the next round. */
const watchChanges = async (
  { self, changes, members, signal }: StayJoinedOptions,
  retainProblems: (keep: (peer: string) => boolean) => void,
): Promise<void> => {
  for await (const _ of changes(signal)) {
    const alive = members().filter(({ id, status }) => status === 'alive' && id !== self)
    retainProblems((peer) => !alive.some((member) => gossipAddress(member) === peer))
  }
}

const describeSelfJoin = (address: string): string =>
  `${address} is this node itself: set PEER to another node of the cluster`

/** Returns whether the join succeeded. */
const joinAddress = async (
  address: string,
  options: StayJoinedOptions,
  report: (peer: string, problem: string | undefined) => void,
): Promise<boolean> => {
  const { join, members, lost, log, signal, reachable = canConnect, sleep = pause } = options
  // Serf would block its RPC connection for 10 s on an address that drops packets.
  if (!(await reachable(address))) {
    const isAlive = members().some(
      (member) => member.status === 'alive' && gossipAddress(member) === address,
    )
    report(address, isAlive ? undefined : `${address} does not answer, trying again`)
    return false
  }
  try {
    for (let joins = 1; !signal.aborted; joins++) {
      await join([address])
      log.debug({ address }, 'joined')
      report(address, undefined)
      const isBack = !lost().some((member) => gossipAddress(member) === address)
      if (isBack || joins >= MAX_JOINS_AFTER_PARTITION) return true
      await sleep(REJOIN_DELAY_MS, signal)
    }
  } catch (error) {
    report(address, describeJoinFailure(address, error))
  }
  return false
}

const canConnect = (address: string): Promise<boolean> => canConnectTcp(address, CONNECT_TIMEOUT_MS)

/** Logs a peer's problem when it appears or changes, and once when it is resolved. */
const createPeerProblemLog = ({ log, onProblem }: PeerProblemLogOptions) => {
  const problems = new Map<string, string>()
  const report = (peer: string, problem: string | undefined): void => {
    if (problems.get(peer) === problem) return
    onProblem(peer, problem)
    if (problem === undefined) {
      problems.delete(peer)
      log.info({ peer }, 'the problem with this peer is resolved')
      return
    }
    problems.set(peer, problem)
    log.warn({ peer }, problem)
  }
  return {
    report,
    /** Resolves the problems of all peers for which `keep` returns false. */
    retain: (keep: (peer: string) => boolean): void => {
      for (const peer of problems.keys()) if (!keep(peer)) report(peer, undefined)
    },
  }
}

/** Explains why a join failed. Falls back to Serf's message if the reason is unknown. */
export const describeJoinFailure = (address: string, error: unknown): string => {
  const reason = error instanceof SerfnodeError ? error.facts['reason'] : undefined
  return reason === undefined
    ? `join ${address}: ${describeError(error)}`
    : `${address} ${PROBLEMS[reason as RefusalReason]}`
}
