import { sumBy } from 'es-toolkit'
import { createNotifier } from '../../lib/feed.ts'
import { monotonicNow, pause } from '../../lib/time.ts'

export type ProbeTarget = { id: string }

/** Whether a member has recently answered on its peer channel or its gossip port. */
export type ProbeState = {
  /** `none`: it has no peer channel, like a plain Serf agent. `unknown`: not probed yet. */
  channel: 'ok' | 'unreachable' | 'none' | 'unknown'
  /** On either port. It takes several misses in a row to become unreachable. */
  reach: 'reachable' | 'unreachable' | 'unknown'
  /** When it last answered or, if it never has, when it was first probed. Unix ms. */
  answeredAt: number
  hasAnswered: boolean
  /** The number of consecutive probes that it answered on neither port. */
  misses: number
}

export type ProbeResults = {
  of(id: string): ProbeState
  /**
   * Since when (unix ms) this node has reached less than half of the members that it probed.
   * Undefined unless that has been so for three rounds in a row.
   */
  isolatedSince(): number | undefined
  /** Yields after each round that changed something, until the signal aborts. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

export type ProberOptions<Member extends ProbeTarget> = {
  /** The members to probe: all others, including missing ones. */
  members(): readonly Member[]
  /** Whether the member's peer channel answers. Returns undefined if it has none. */
  channel(member: Member, signal: AbortSignal): Promise<boolean> | undefined
  /** Whether the member's gossip port accepts a connection. */
  gossip(member: Member, signal: AbortSignal): Promise<boolean>
  /** Whether gossip sees no reason to doubt any member. */
  isCalm?(): boolean
  signal: AbortSignal
  now?: () => number
  random?: () => number
  wait?: (ms: number, signal: AbortSignal) => Promise<void>
}

const ROUND_MS = 2_000
const BATCH_SIZE = 5
/** This many misses in a row are not just a lost packet. */
const MIN_MISSES = 2
/** One bad round may be a pause of this process, during which all of its probes timed out. */
const ISOLATION_ROUNDS = 3
/** In a cluster too large for one round, a sample spans several rounds, up to 25 members. */
const SAMPLE_ROUNDS = 5
const UNKNOWN: ProbeState = {
  channel: 'unknown',
  reach: 'unknown',
  answeredAt: 0,
  hasAnswered: false,
  misses: 0,
}

/**
 * Probes the other members round-robin, a few every two seconds, or four while all is well.
 * Serf takes up to 40 s to notice that it is isolated, and never reports it. A member whose peer
 * channel does not answer is tried on its gossip port, so that one blocked port is not mistaken for
 * a partition.
 */
export const createProber = <Member extends ProbeTarget>(options: ProberOptions<Member>) => {
  const { members, channel, gossip, signal } = options
  const { now = monotonicNow, random = Math.random, wait = pause } = options
  const states = new Map<string, ProbeState & { channelMisses: number }>()
  const { notify, changes } = createNotifier()
  let rotation: string[] = []
  let sample: { reached: number; asked: number }[] = []
  let lastGoodRoundAt: number | undefined
  let isolatedAt: number | undefined
  let badRounds = 0

  /** Picks the next batch. The rotation is shuffled, because members of one role may die together. */
  const nextBatch = (): Member[] => {
    const byId = new Map(members().map((member) => [member.id, member]))
    for (const id of states.keys()) if (!byId.has(id)) states.delete(id)
    const known = new Set(rotation)
    rotation = rotation.filter((id) => byId.has(id))
    for (const id of byId.keys()) {
      if (!known.has(id)) rotation.splice(Math.floor(random() * (rotation.length + 1)), 0, id)
    }
    const batch = rotation.slice(0, BATCH_SIZE)
    rotation = [...rotation.slice(BATCH_SIZE), ...batch]
    return batch.flatMap((id) => byId.get(id) ?? [])
  }

  const probe = async (member: Member): Promise<boolean> => {
    const { id } = member
    const probedAt = now()
    const channelProbe = channel(member, signal)
    const channelAnswered = (await channelProbe?.catch(() => false)) ?? false
    const answered = channelAnswered || (await gossip(member, signal).catch(() => false))
    if (signal.aborted) return answered
    const before = states.get(id)
    const misses = answered ? 0 : (before?.misses ?? 0) + 1
    const channelMisses = channelAnswered ? 0 : (before?.channelMisses ?? 0) + 1
    const next = {
      channel: channelProbe
        ? nextChannelState(channelAnswered, channelMisses, before?.channel)
        : ('none' as const),
      reach: nextReachState(answered, misses, before?.reach),
      answeredAt: answered ? now() : (before?.answeredAt ?? probedAt),
      hasAnswered: answered || (before?.hasAnswered ?? false),
      misses,
      channelMisses,
    }
    states.set(id, next)
    return answered
  }

  const runRound = async (): Promise<void> => {
    const startedAt = now()
    const batch = nextBatch()
    const before = new Map(batch.map(({ id }) => [id, states.get(id)]))
    const answers = await Promise.all(batch.map(probe))
    if (signal.aborted) return
    const wasIsolated = isIsolated()
    const reached = answers.filter(Boolean).length
    if (!isMinority(reached, answers.length)) lastGoodRoundAt = startedAt
    lastGoodRoundAt ??= startedAt
    const rounds = Math.min(SAMPLE_ROUNDS, Math.ceil(rotation.length / BATCH_SIZE))
    sample = [...sample, { reached, asked: answers.length }].slice(-Math.max(1, rounds))
    const isBad = isMinority(
      sumBy(sample, (entry) => entry.reached),
      sumBy(sample, (entry) => entry.asked),
    )
    badRounds = isBad ? badRounds + 1 : 0
    if (!isBad || badRounds === 1) isolatedAt = lastGoodRoundAt
    const hasChanged = batch.some(({ id }) => hasVerdictChanged(before.get(id), states.get(id)))
    if (hasChanged || wasIsolated !== isIsolated()) notify()
  }
  const isIsolated = (): boolean => badRounds >= ISOLATION_ROUNDS
  const isAllWell = (): boolean =>
    options.isCalm?.() === true &&
    [...states.values()].every(
      ({ misses, channel, channelMisses }) =>
        misses === 0 && (channel === 'none' || channelMisses === 0),
    )

  return {
    of: (id: string): ProbeState => states.get(id) ?? UNKNOWN,
    isolatedSince: () => (isIsolated() ? isolatedAt : undefined),
    changes,
    /** Probes until the signal aborts. */
    run: async (): Promise<void> => {
      while (!signal.aborted) {
        const start = now()
        await runRound()
        // Measured from start to start, so that silent members do not slow the probing down.
        await wait(Math.max(0, ROUND_MS - (now() - start)), signal)
        // Three misses still fit into the 10 s after which a silent member is reported.
        if (isAllWell()) await wait(ROUND_MS, signal)
      }
    },
  } satisfies ProbeResults & { run(): Promise<void> }
}

const isMinority = (reached: number, total: number): boolean => total - reached > reached

const nextChannelState = (
  channelAnswered: boolean,
  misses: number,
  before: ProbeState['channel'] = 'unknown',
): ProbeState['channel'] => {
  if (channelAnswered) return 'ok'
  return misses >= MIN_MISSES ? 'unreachable' : before === 'none' ? 'unknown' : before
}

const nextReachState = (
  answered: boolean,
  misses: number,
  before: ProbeState['reach'] = 'unknown',
): ProbeState['reach'] => {
  if (answered) return 'reachable'
  return misses >= MIN_MISSES ? 'unreachable' : before
}

/** Only a change of verdict is worth a notification, not every answer. */
const hasVerdictChanged = (
  before: ProbeState | undefined,
  after: ProbeState | undefined,
): boolean => before?.channel !== after?.channel || before?.reach !== after?.reach
