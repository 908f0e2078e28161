// Decides which message this host sends to one receiver, and when. Pure. The hosts take turns: each
// waits for those before it, and stays silent once a record says that the message has arrived.
import type { ClusterProblem, ProblemKind } from '../../views/diagnosis/problem.ts'
import type { AlertRecord } from './alert-records.ts'

/** What this host has seen of one problem. Times are in milliseconds of a monotonic clock. */
type Episode = {
  role: 'cause' | 'symptom' | 'absent'
  since: number
  /** For how long it was a cause before `since`, so that one which comes and goes adds up. */
  earlierMs: number
  wasSymptom: boolean
  /** The time for which it is planned does not count towards its delay. */
  isPlanned?: boolean | undefined
  criticalSince?: number | undefined
  /** What is expected of its takeovers, and since when. */
  forecast?: { key: string; since: number } | undefined
  /** Those of the message that follows the record which was sent at `after`. */
  failures?: { after: number | undefined; count: number; retryAt: number } | undefined
  /** When the alert was sent whose all-clear this host has given up. */
  abandonedAlert?: number | undefined
}

/** By problem id. */
export type AlertMemory = ReadonlyMap<string, Episode>

export type AlertInput = {
  problems: readonly ClusterProblem[]
  /** By problem id. */
  records: ReadonlyMap<string, AlertRecord>
  /** Whether this host could see the problem if it were still there. */
  canSee(problem: ClusterProblem): boolean
  /** Whether a user's command causes it for the moment. Its alert waits for as long. */
  isPlanned?(problem: ClusterProblem): boolean
  /** How many hosts send before this one. */
  rank: number
  /** When another host last got a message through. The turns start over, as it may have more. */
  peerSentAt?: number | undefined
  resolveAfterMs: number
  now: number
  /** Unix ms. */
  clock: number
}

/** `message` is also the record to write once it has arrived. */
export type AlertPlan = { memory: AlertMemory; message: AlertRecord | undefined; wakeAt: number }

/** How long a problem must last. Restarts and failovers usually end within the default. */
const DEFAULT_DELAY_MS = 30_000
const DELAYS_MS: Partial<Record<ProblemKind, number>> = {
  'host-lost': 5_000,
  partition: 5_000,
  // An upgrade of Serfnode replaces the node.
  'node-stopped': 60_000,
  'crash-loop': 10_000,
  'disk-low': 0,
  'rolled-back': 0,
  'job-failed': 0,
  'job-missed': 0,
  'autoscale-max': 0,
  promoted: 0,
  // After an update, the host of a copy needs time to fetch the new image.
  'takeover-blocked': 90_000,
}
/** How long a change of a takeover must last. */
const TAKEOVER_DELAY_MS = 10_000
export const SEND_TIMEOUT_MS = 10_000
/** Longer than an attempt, so that a slow receiver gets no double. */
export const TURN_MS = SEND_TIMEOUT_MS + 5_000
export const MAX_SENDERS = 3
/** With a pause that doubles, they span about 70 minutes. */
export const MAX_ATTEMPTS = 12
const FIRST_RETRY_MS = 2_000
const MAX_RESOLVE_AFTER_MS = 3_600_000

export const planAlerts = (previous: AlertMemory, input: AlertInput): AlertPlan => {
  const { rank, now, peerSentAt = Number.NEGATIVE_INFINITY } = input
  const memory = trackEpisodes(previous, input)
  const pending = [...memory].flatMap(([id, episode]) => {
    const next = findNextMessage(id, episode, input)
    const { count = 0, retryAt = 0 } = episode.failures ?? {}
    if (!next || count >= MAX_ATTEMPTS || rank >= MAX_SENDERS) return []
    return { ...next, at: Math.max(retryAt, Math.max(next.at, peerSentAt) + rank * TURN_MS) }
  })
  return {
    memory,
    message: pending.find(({ at }) => at <= now)?.message,
    wakeAt: Math.min(...pending.map(({ at }) => at).filter((at) => at > now)),
  }
}

/** `last` is the record that the failed message would have replaced. */
export const recordFailure = (
  memory: AlertMemory,
  id: string,
  last: AlertRecord | undefined,
  now: number,
): AlertMemory => {
  const episode = memory.get(id)
  if (!episode) return memory
  const count = episode.failures?.count ?? 0
  const failures = {
    after: last?.sentAt,
    count: count + 1,
    retryAt: now + FIRST_RETRY_MS * 2 ** count,
  }
  return new Map(memory).set(id, { ...episode, failures })
}

const trackEpisodes = (previous: AlertMemory, input: AlertInput): AlertMemory => {
  const { problems, records, canSee, resolveAfterMs, now } = input
  const causes = new Map(problems.map((problem) => [problem.id, problem]))
  const firing = new Map([...records].filter(([, { status }]) => status === 'firing'))
  const symptoms = new Set([
    ...problems.flatMap((problem) => problem.symptoms.map(({ id }) => id)),
    ...[...firing].flatMap(([id, { problem }]) => (canSee(problem) ? [] : id)),
  ])
  const known = new Map(
    [...previous].filter(
      ([id, { role, since }]) =>
        role !== 'absent' || now < since + resolveAfterMs || firing.has(id),
    ),
  )
  const advance = (id: string): Episode => {
    const role = causes.has(id) ? 'cause' : symptoms.has(id) ? 'symptom' : 'absent'
    const last = known.get(id) ?? { role, since: now, earlierMs: 0, wasSymptom: false }
    const endedMs = last.role === 'cause' && role !== 'cause' ? now - last.since : 0
    const { failures } = last
    // While an alert is open, its all-clear and its escalation each have their own attempts.
    const isSameMessage =
      failures?.after === records.get(id)?.sentAt &&
      (!firing.has(id) || (role === 'absent') === (last.role === 'absent'))
    const isAbandoned = last.role === 'absent' && failures && failures.count >= MAX_ATTEMPTS
    const cause = causes.get(id)
    const key = `${toForecast(cause)}`
    return {
      role,
      isPlanned: cause && input.isPlanned?.(cause),
      forecast: last.forecast?.key === key ? last.forecast : { key, since: now },
      since: role === last.role && !last.isPlanned ? last.since : now,
      earlierMs: firing.has(id) || last.isPlanned ? 0 : last.earlierMs + endedMs,
      wasSymptom: role === 'symptom' || (role === 'cause' && last.wasSymptom),
      criticalSince: cause?.severity === 'critical' ? (last.criticalSince ?? now) : undefined,
      failures: isSameMessage ? failures : undefined,
      abandonedAlert: isAbandoned ? failures.after : last.abandonedAlert,
    }
  }
  const ids = new Set([...causes.keys(), ...symptoms, ...firing.keys(), ...known.keys()])
  return new Map([...ids].map((id) => [id, advance(id)]))
}

const toForecast = (problem: ClusterProblem | undefined): string[] | undefined =>
  problem?.takeovers?.flatMap(({ services, state, at }) =>
    services.map((key) => `${key} ${at ?? state}`),
  )

const findNextMessage = (
  id: string,
  episode: Episode,
  input: AlertInput,
): { at: number; message: AlertRecord } | undefined => {
  const { clock: sentAt } = input
  const [problem, last] = [input.problems.find((each) => each.id === id), input.records.get(id)]
  if (episode.isPlanned) return undefined
  const announced = toForecast(problem)
  const news = { sentAt, ...(announced && { announced }) }
  if (last?.status !== 'firing' || (problem && episode.abandonedAlert === last.sentAt)) {
    const relapses =
      last && sentAt - last.sentAt < 10 * quietPeriodMs(last, input) ? last.relapses + 1 : 0
    return (
      problem && {
        at: episode.since - episode.earlierMs + delayMs(problem, episode),
        message: { status: 'firing', problem, openedAt: sentAt, relapses, ...news },
      }
    )
  }
  if (episode.role === 'absent')
    return {
      at: episode.since + quietPeriodMs(last, input),
      message: { ...last, status: 'resolved', sentAt },
    }
  // A further message needs a warning that has become an outage, or a change of a takeover.
  if (!problem || episode.criticalSince === undefined) return undefined
  const message = { ...last, problem, ...news }
  if (announced?.some((each) => !last.announced?.includes(each)))
    return { at: (episode.forecast?.since ?? 0) + TAKEOVER_DELAY_MS, message }
  if (last.problem.severity === 'critical') return undefined
  return { at: episode.criticalSince + DEFAULT_DELAY_MS, message }
}

/** A symptom gets time to follow its cause. A crash loop takes 30 s to count as over. */
const delayMs = ({ kind }: ClusterProblem, { wasSymptom }: Episode): number =>
  wasSymptom ? 3 * DEFAULT_DELAY_MS : (DELAYS_MS[kind] ?? DEFAULT_DELAY_MS)

/** It grows with each relapse, until a problem that flaps slowly stays one alert too. */
const quietPeriodMs = ({ relapses }: AlertRecord, { resolveAfterMs }: AlertInput): number =>
  Math.min(MAX_RESOLVE_AFTER_MS, resolveAfterMs * 4 ** relapses)
