import { createFeed } from '../../lib/feed.ts'
import { monotonicNow, pause } from '../../lib/time.ts'

/** A member as probing needs it. */
export type ProbeTarget = { id: string }

/** Whether one member was reached lately, on the peer channel or at the port of its gossip. */
export type ProbeState = {
  /** `none`: it has no channel, as a plain Serf agent; `unknown`: it was not asked yet. */
  channel: 'ok' | 'unreachable' | 'none' | 'unknown'
  /** On either way; a lost packet makes nobody unreachable, several in a row do. */
  reach: 'reachable' | 'unreachable' | 'unknown'
  /** When it last answered, unix ms; when it was first asked, if it never did. */
  answeredAt: number
  hasAnswered: boolean
  /** How often in a row it has answered on neither way. */
  misses: number
}

/** What the probes tell the rest of the node. */
export type ProbeResults = {
  of(id: string): ProbeState
  /**
   * Since when this node has reached less than half of those it asked (unix ms); undefined while it
   * reaches more, and until it is so in three rounds in a row.
   */
  isolatedSince(): number | undefined
  /** An item after each round that changed something; ends when the signal aborts. */
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

export type ProberOptions<Member extends ProbeTarget> = {
  /** Whom to ask: all others that are there or missing. */
  members(): readonly Member[]
  /** Whether its channel answers; undefined when it has none. */
  channel(member: Member, signal: AbortSignal): Promise<boolean> | undefined
  /** Whether somebody answers at the port of its gossip. */
  gossip(member: Member, signal: AbortSignal): Promise<boolean>
  signal: AbortSignal
  now?: () => number
  random?: () => number
  wait?: (ms: number, signal: AbortSignal) => Promise<void>
}

const ROUND_MS = 2_000
const AT_ONCE = 5
/** So many misses in a row are no lost packet. */
const MISSES = 2
/** So many bad rounds in a row are no pause of this process, in which all that it waited for timed out. */
const LONELY_ROUNDS = 3
/** Where there are more than one round asks, several rounds are one sample, of 25 members at most. */
const SAMPLE_ROUNDS = 5
const UNKNOWN: ProbeState = {
  channel: 'unknown',
  reach: 'unknown',
  answeredAt: 0,
  hasAnswered: false,
  misses: 0,
}

/**
 * Asks the others in turn, some every two seconds: Serf takes up to 40 s to find out that it is
 * itself cut off, and never says so. Who does not answer on the channel is tried at the port of
 * its gossip, so that a closed port is not taken for a cut.
 */
export const createProber = <Member extends ProbeTarget>(options: ProberOptions<Member>) => {
  const { members, channel, gossip, signal } = options
  const { now = monotonicNow, random = Math.random, wait = pause } = options
  const states = new Map<string, ProbeState & { channelMisses: number }>()
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  let turn: string[] = []
  let sample: { reached: number; asked: number }[] = []
  let goodRound: number | undefined
  let lastGood: number | undefined
  let badRounds = 0

  /** The next few in turn, each once a round; in no order, since who has one role may die together. */
  const choose = (): Member[] => {
    const all = new Map(members().map((member) => [member.id, member]))
    for (const id of states.keys()) if (!all.has(id)) states.delete(id)
    const known = new Set(turn)
    turn = turn.filter((id) => all.has(id))
    for (const id of all.keys()) {
      if (!known.has(id)) turn.splice(Math.floor(random() * (turn.length + 1)), 0, id)
    }
    const chosen = turn.slice(0, AT_ONCE)
    turn = [...turn.slice(AT_ONCE), ...chosen]
    return chosen.flatMap((id) => all.get(id) ?? [])
  }

  const ask = async (member: Member): Promise<boolean> => {
    const { id } = member
    const askedAt = now()
    const asked = channel(member, signal)
    const isOk = (await asked?.catch(() => false)) ?? false
    const answers = isOk || (await gossip(member, signal).catch(() => false))
    if (signal.aborted) return answers
    const before = states.get(id)
    const misses = answers ? 0 : (before?.misses ?? 0) + 1
    const channelMisses = isOk ? 0 : (before?.channelMisses ?? 0) + 1
    const next = {
      channel: asked ? verdict(isOk, channelMisses, before?.channel) : ('none' as const),
      reach: reachOf(answers, misses, before?.reach),
      answeredAt: answers ? now() : (before?.answeredAt ?? askedAt),
      hasAnswered: answers || (before?.hasAnswered ?? false),
      misses,
      channelMisses,
    }
    states.set(id, next)
    return answers
  }

  const round = async (): Promise<void> => {
    const began = now()
    const chosen = choose()
    const before = new Map(chosen.map(({ id }) => [id, states.get(id)]))
    const answers = await Promise.all(chosen.map(ask))
    if (signal.aborted) return
    const wasLonely = isLonely()
    const reached = answers.filter(Boolean).length
    const isLost = (some: number, of: number): boolean => of - some > some
    if (!isLost(reached, answers.length)) goodRound = began
    goodRound ??= began
    const rounds = Math.min(SAMPLE_ROUNDS, Math.ceil(turn.length / AT_ONCE))
    sample = [...sample, { reached, asked: answers.length }].slice(-Math.max(1, rounds))
    const sum = (of: (one: (typeof sample)[number]) => number) =>
      sample.reduce((all, one) => all + of(one), 0)
    const isBad = isLost(
      sum((one) => one.reached),
      sum((one) => one.asked),
    )
    badRounds = isBad ? badRounds + 1 : 0
    if (!isBad || badRounds === 1) lastGood = goodRound
    const isNews = chosen.some(({ id }) => differs(before.get(id), states.get(id)))
    if (isNews || wasLonely !== isLonely()) feed.publish(['news'])
  }
  const isLonely = (): boolean => badRounds >= LONELY_ROUNDS

  return {
    of: (id: string): ProbeState => states.get(id) ?? UNKNOWN,
    isolatedSince: () => (isLonely() ? lastGood : undefined),
    changes: (until: AbortSignal) => feed.read(until),
    /** Asks until the signal aborts. */
    run: async (): Promise<void> => {
      while (!signal.aborted) {
        const start = now()
        await round()
        // From beginning to beginning, or silent members would slow the asking down.
        await wait(Math.max(0, ROUND_MS - (now() - start)), signal)
      }
    },
  } satisfies ProbeResults & { run(): Promise<void> }
}

const verdict = (
  isOk: boolean,
  misses: number,
  before: ProbeState['channel'] = 'unknown',
): ProbeState['channel'] => {
  if (isOk) return 'ok'
  return misses >= MISSES ? 'unreachable' : before === 'none' ? 'unknown' : before
}

const reachOf = (
  answers: boolean,
  misses: number,
  before: ProbeState['reach'] = 'unknown',
): ProbeState['reach'] => {
  if (answers) return 'reachable'
  return misses >= MISSES ? 'unreachable' : before
}

/** What others may have to act upon: not each answer. */
const differs = (before: ProbeState | undefined, after: ProbeState | undefined): boolean =>
  before?.channel !== after?.channel || before?.reach !== after?.reach
