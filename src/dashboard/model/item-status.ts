import type { Child, Member } from '../../api/client/api-types.ts'
import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import { joinHostPort } from '../../lib/net.ts'
import { type ClusterData, getPeerPort, hostToQuery, isAlive } from '../cluster-data.ts'
import type { DashboardItem } from '../protocol.ts'

/** How something is. */
export type ItemStatus = Pick<
  DashboardItem,
  'level' | 'state' | 'reason' | 'since' | 'advice' | 'isCause'
>

/** By item: when its trouble began, if it has not been well again. */
export type ProblemStarts = ReadonlyMap<string, string>

/** `clock` in Unix ms. */
export type StatusTimes = { troubled: ProblemStarts; clock: number }

/** What has run for so long is well, even if the news of that was lost. */
const STEADY_MS = 30_000

export const joinReasons = (parts: readonly (string | false | undefined)[]): string | undefined =>
  [...new Set(parts.filter(Boolean))].join('; ') || undefined

export const toFacts = (facts: Record<string, string | false | undefined>): [string, string][] =>
  Object.entries(facts).flatMap(([label, text]): [string, string][] =>
    text ? [[label, text]] : [],
  )

export const groupBy = <T>(
  all: readonly T[],
  keys: (one: T) => readonly string[],
): Map<string, T[]> => {
  const found = new Map<string, T[]>()
  for (const one of all) {
    for (const key of keys(one)) if (!found.get(key)?.push(one)) found.set(key, [one])
  }
  return found
}

/** The part that has been in trouble longest. */
export const oldestProblem = (parts: readonly DashboardItem[]): DashboardItem | undefined =>
  parts.filter(isProblem).sort((a, b) => ((a.since ?? '~') < (b.since ?? '~') ? -1 : 1))[0]

/** Of a whole, from its part in trouble. */
export const causedBy = ({ name, state, reason, since, advice }: DashboardItem) => ({
  reason: `${name} ${state}${reason ? `: ${reason}` : ''}`,
  since,
  advice,
})

const STATES = new Map<string, [StatusLevel, string, string?]>([
  ['running', ['ok', 'runs']],
  ['done', ['off', 'has finished']],
  ['backoff', ['down', 'keeps failing', 'Read its log. It is tried again by itself.']],
  ['failed', ['down', 'has failed', 'Read its log, then restart it. It is not tried again.']],
  ['stopped', ['warn', 'is stopped', 'Restart it, unless this is intended.']],
  ['paused', ['warn', 'is paused', 'On its host, run docker unpause.']],
])

/** Of a child or a replica. */
export const containerItemStatus = (
  child: Child,
  troubledSince: string | undefined,
  clock: number,
): ItemStatus => {
  const { state, since, health, waiting_for = [], last_reason, last_lines } = child
  if (health?.status === 'unhealthy') {
    const advice = 'Read its log, and what its health check printed.'
    return {
      level: 'down',
      state: 'is unhealthy',
      reason: health.output,
      since: health.since,
      advice,
    }
  }
  if (waiting_for.length > 0) {
    const isForRole = waiting_for.some((one) => one.startsWith('role '))
    const advice = isForRole
      ? 'Start a node with that role, or look at the one that has it.'
      : undefined
    return {
      level: isForRole ? 'warn' : 'busy',
      state: `waits for ${waiting_for.join(', ')}`,
      since,
      advice,
    }
  }
  // Between two failures it starts, and may even run.
  const isLooping =
    troubledSince !== undefined &&
    child.restarts > 1 &&
    (state === 'starting' || (state === 'running' && clock - Date.parse(since) < STEADY_MS))
  const [level, text, advice] = STATES.get(isLooping ? 'backoff' : state) ?? ['busy', `is ${state}`]
  if (level === 'ok' || level === 'off') return { level, state: text, since }
  const last = level === 'down' && last_lines?.at(-1)
  return {
    level,
    state: text,
    advice,
    since: (level !== 'busy' && troubledSince) || since,
    reason: joinReasons([last_reason, last && `“${last}”`]),
  }
}

export const containerFacts = ({ container, restarts, last_reason, health, warnings }: Child) => ({
  Container: container,
  Restarts: `${restarts}`,
  'Last exit': last_reason,
  Health: health?.status,
  Warnings: joinReasons(warnings),
})

export const CHECK_MACHINE =
  'Check that its machine is on and connected, and that Docker and its node run there.'

/** What is wrong with a member itself, whatever it runs. */
export const memberProblem = (member: Member, known: ClusterData): ItemStatus | undefined => {
  const { self, nodes, workProblem } = known
  const { partition } = nodes.get(self)?.status ?? {}
  const { state, since } = partition?.missing.find(({ id }) => id === member.id) ?? {}
  if (member.id === self && partition?.isolated) {
    const advice = 'Check its network. The others may be well: run serfnode open on one of them.'
    const others = known.members.filter(({ status }) => status === 'failed')
    return {
      level: 'down',
      state: 'is cut off',
      reason: 'it reaches no other node',
      since: partition.missing[0]?.since,
      advice,
      // If only one other machine is missing, that one may as well be dead.
      isCause: new Set(others.map(({ addr }) => addr)).size > 1,
    }
  }
  if (state === 'no gossip') {
    const advice = `Let port ${Number(member.port)} through, for UDP and TCP.`
    return {
      level: 'down',
      state: 'is cut off',
      reason: 'it runs, but no gossip reaches it',
      since,
      advice,
    }
  }
  if (member.status === 'failed') {
    return {
      level: 'down',
      state: 'is missing',
      reason: 'it is dead or cut off',
      since,
      advice: CHECK_MACHINE,
    }
  }
  if (member.refused) {
    return {
      level: 'warn',
      state: 'is refused',
      reason: `it advertises an invalid ${member.refused}`,
      advice: 'Correct that setting, and start it again.',
    }
  }
  const { problem } = nodes.get(member.id) ?? {}
  if (!problem && workProblem && hostToQuery(known)?.id === member.id) {
    return { level: 'warn', state: 'does not show the services', reason: workProblem }
  }
  if (!isAlive(member) || !(problem || state)) return undefined
  return {
    level: 'warn',
    state: 'does not answer',
    reason: problem,
    since,
    advice: `If this lasts, check its machine, and that TCP port ${getPeerPort(member)} is let through.`,
  }
}

/** Not for what is over and stands in the line of time, nor for the address of a member that is shown as missing. */
export const warningStatus = (
  warnings: readonly string[],
  { hosts, members }: ClusterData,
): ItemStatus | undefined => {
  const isShown = (text: string): boolean =>
    hosts?.notices.some((one) => text.includes(one.text)) ||
    members.some((one) => !isAlive(one) && text.startsWith(`${joinHostPort(one.addr, one.port)} `))
  const reason = joinReasons(warnings.filter((text) => !isShown(text)))
  return reason ? { level: 'warn', state: 'has a warning', reason } : undefined
}
