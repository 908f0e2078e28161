import type { Logger } from '../../lib/log.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { monotonicNow, pause } from '../../lib/time.ts'
import { describeJoinFailure } from './join-problem.ts'
import { gossipAddress, type JoinCandidate, type LostMember, planJoins } from './join-targets.ts'
import { createPeerProblemLog } from './problem-log.ts'
import type { ResolvedSeeds } from './seeds.ts'

export type StayJoinedOptions = {
  self: string
  /** Asks Serf to join; blocks up to 10 s for an address that does not answer. */
  join(addresses: string[]): Promise<number>
  members(): readonly JoinCandidate[]
  /** One item at least for each change of the members; ends when the signal aborts. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
  seeds(): Promise<ResolvedSeeds>
  /** Whether the user named a peer. */
  hasPeer: boolean
  /** Members that were there and are not, and did not leave. */
  lost(): readonly LostMember[]
  /** Waits `ms`, less when something changed. */
  wait(ms: number, signal: AbortSignal): Promise<void>
  /** A seed that cannot be joined, and undefined when it can again. */
  onProblem(peer: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
  random?: () => number
  now?: () => number
  reachable?: (address: string) => Promise<boolean>
  rest?: (ms: number, signal: AbortSignal) => Promise<void>
}

/** Waits between rounds in ms: alone and young, and somebody missing. */
const FIRST_MS = 500
const MISSING_MS = 4_000
const YOUNG_ROUNDS = 20
const REACH_MS = 1_000
const EARLY_MS = 20
/**
 * Waits between exchanges with those that are there, after somebody came; the last one is for ever.
 * Fifty nodes that start together do not all see each other after the first.
 */
const EXCHANGES_MS = [2_000, 3_000, 5_000, 30_000]
/**
 * One exchange has both ends of a healed cut only learn that the other held them for dead, and what
 * each says to that reaches nobody whom it holds for dead itself; the next exchange does.
 */
const JOINS_AFTER_CUT = 3
const AGAIN_MS = 400
/** So many joins in a row that bring nobody: it is this node, at another of its own addresses. */
const JOINS_OF_ITSELF = 4

/**
 * Joins the seeds and keeps joining for as long as it runs: every few seconds while a seed or a
 * member is missing, now and then when all is well, since a join forces the exchange of the whole
 * state that Serf may delay by a minute and heals cuts longer than Serf's own memory.
 */
export const stayJoined = async (options: StayJoinedOptions): Promise<void> => {
  const { self, signal, random = Math.random, now = monotonicNow } = options
  const { say, sayOnly } = createPeerProblemLog(options)
  const served = new Set<string>()
  const watching = watchChanges(options, sayOnly, served)
  // A node of an older version has no tag for it, but hides its service before it stops.
  const mayLeave = (member: JoinCandidate): boolean =>
    member.tags?.['stopping'] !== undefined || (served.has(member.id) && !isServing(member))
  const tried = new Map<string, number>()
  const jitter = (ms: number): number => ms * (0.85 + 0.3 * random())
  let exchanges = 0
  let exchangeAt = Number.NEGATIVE_INFINITY
  const nextExchange = (count: number): void => {
    exchanges = Math.min(count, EXCHANGES_MS.length - 1)
    exchangeAt = now() + jitter(EXCHANGES_MS[exchanges] ?? 0)
  }
  let wasMissing = 0
  let isWoken = false
  const inVain = new Map<string, number>()
  const isSelf = (address: string): boolean =>
    (inVain.get(address) ?? 0) >= JOINS_OF_ITSELF ||
    options.members().some((one) => one.id === self && gossipAddress(one) === address)
  for (let round = 0; !signal.aborted; round++) {
    const seeds = await options.seeds()
    for (const host of seeds.unknown) {
      say(
        host,
        `PEER ${host} is not found: no container on this Docker engine has this name, and DNS does not resolve it; trying again`,
      )
    }
    // Whoever wakes the joining has a new serf, or has seen somebody come.
    const isExchange = isWoken || now() >= exchangeAt
    const { alone, missing, targets, nextMs } = planJoins({
      self,
      members: options.members(),
      seeds,
      lost: options.lost(),
      mayLeave,
      triedAt: (address) => tried.get(address),
      now: now(),
      isExchange,
      random,
    })
    if (!alone) inVain.clear()
    // One of several is nothing to say: a list of all nodes may be given to each of them.
    const own =
      options.hasPeer && alone && seeds.unknown.length === 0 && seeds.addresses.every(isSelf)
    // Of members that were there the split view tells; a dead one would be a warning for ever.
    const isSaid = (about: string): boolean =>
      seeds.unknown.includes(about) ||
      (own && seeds.addresses.includes(about)) ||
      (targets.includes(about) && (alone || seeds.addresses.includes(about)))
    sayOnly(isSaid)
    if (own) for (const address of seeds.addresses) say(address, itselfMessage(address))
    const lost = new Set(options.lost().map(gossipAddress))
    for (const address of tried.keys()) if (!lost.has(address)) tried.delete(address)
    for (const target of targets) tried.set(target, now())
    await Promise.all(
      targets.map(async (target) => {
        const isNews = isSaid(target) && !(own && isSelf(target))
        const isJoined = await joinOne(target, options, isNews ? say : () => {})
        if (isJoined && alone) inVain.set(target, (inVain.get(target) ?? 0) + 1)
        else inVain.delete(target)
      }),
    )
    if (alone || isWoken || missing.length < wasMissing) nextExchange(0)
    else if (isExchange) nextExchange(exchanges + 1)
    wasMissing = missing.length
    const everyMs = alone && round < YOUNG_ROUNDS ? FIRST_MS : MISSING_MS
    const isMissing = alone || missing.length > 0
    const roundMs = isMissing ? jitter(everyMs) : nextMs
    const waitMs = Math.max(0, Math.min(roundMs, exchangeAt - now()))
    const began = now()
    await options.wait(waitMs, signal)
    isWoken = now() - began < waitMs - EARLY_MS
  }
  await watching
}

const isServing = ({ tags }: JoinCandidate): boolean => tags?.['service'] !== undefined

/**
 * A peer that joined us meanwhile is no problem any more, long before the next round. `served` gets the
 * live members that have shown a service.
 */
const watchChanges = async (
  { self, changes, members, signal }: StayJoinedOptions,
  sayOnly: (holds: (about: string) => boolean) => void,
  served: Set<string>,
): Promise<void> => {
  for await (const _ of changes(signal)) {
    const alive = members().filter(({ id, status }) => status === 'alive' && id !== self)
    const there = new Set(alive.map(gossipAddress))
    sayOnly((about) => !there.has(about))
    const known = alive.filter((one) => served.has(one.id) || isServing(one))
    served.clear()
    for (const { id } of known) served.add(id)
  }
}

const itselfMessage = (address: string): string =>
  `${address} is this node itself: set PEER to another node of the cluster`

/** Resolves to whether the address was joined. */
const joinOne = async (
  address: string,
  options: StayJoinedOptions,
  say: (about: string, problem: string | undefined) => void,
): Promise<boolean> => {
  const { join, members, lost, log, signal, reachable = reach, rest = pause } = options
  // Serf would block its connection for 10 s at an address that swallows packets.
  if (!(await reachable(address))) {
    const isThere = members().some(
      (one) => one.status === 'alive' && gossipAddress(one) === address,
    )
    say(address, isThere ? undefined : `${address} does not answer, trying again`)
    return false
  }
  try {
    for (let joins = 1; !signal.aborted; joins++) {
      await join([address])
      log.debug({ address }, 'joined')
      say(address, undefined)
      const isBack = !lost().some((one) => gossipAddress(one) === address)
      if (isBack || joins >= JOINS_AFTER_CUT) return true
      await rest(AGAIN_MS, signal)
    }
  } catch (error) {
    say(address, describeJoinFailure(address, error))
  }
  return false
}

const reach = (address: string): Promise<boolean> => canConnectTcp(address, REACH_MS)
