// Derives the status of containers and members: a level, a phrase, a reason and a hint.

import type { Child, Member } from '../../api/client/api-types.ts'
import { UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { missingKind } from '../../cluster/catalog/missing-dependency.ts'
import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { NextStep, Warnings } from '../../lib/steps.ts'
import { mayHaveLog } from '../../spec/task/reason-code.ts'
import { CRASH_LOOP, taskState, UNKNOWN } from '../../spec/task/task-state.ts'
import { listOverloads } from '../../views/text/machines.ts'
import { formatWaits } from '../../views/text/task-reason.ts'
import { type ClusterData, getPeerPort, hostToQuery, isAlive } from '../cluster-data.ts'
import { toRootCause } from '../plain-text.ts'
import type { DashboardItem } from '../protocol.ts'

export type ItemStatus = Pick<
  DashboardItem,
  'level' | 'state' | 'reason' | 'since' | 'steps' | 'isCause' | 'fault' | 'isUnavailable'
>

/** By item id: when its current problem began. */
export type ProblemStarts = ReadonlyMap<string, string>

export const joinReasons = (parts: readonly (string | false | undefined)[]): string | undefined =>
  [...new Set(parts.filter(Boolean))].join('; ') || undefined

export const toFacts = (facts: Record<string, string | false | undefined>): [string, string][] =>
  Object.entries(facts).flatMap(([label, text]): [string, string][] =>
    text ? [[label, text]] : [],
  )

/** The part that has had a problem for longest. */
export const oldestProblem = (parts: readonly DashboardItem[]): DashboardItem | undefined =>
  parts.filter(isProblem).sort((a, b) => ((a.since ?? '~') < (b.since ?? '~') ? -1 : 1))[0]

/** Explains a parent's status by that of a failing part. */
export const causedBy = ({ name, state, reason, since, steps }: DashboardItem) => ({
  reason: `${name} ${state}${reason ? `: ${reason}` : ''}`,
  since,
  steps,
})

export const toSteps = (advice: string | NextStep | undefined): ItemStatus['steps'] =>
  advice ? [typeof advice === 'string' ? { text: advice } : advice] : undefined

const STATE_VERBS = new Map([
  ['failed', 'has'],
  ['left', 'has'],
  ['backoff', 'is in'],
  [CRASH_LOOP, 'is in a'],
])

/** Puts a verb before the word that `ps` and `host ls` print for a state. */
export const statePhrase = (state: string): string => `${STATE_VERBS.get(state) ?? 'is'} ${state}`

const CONTAINER_STATES = new Map<string, [StatusLevel, advice?: string]>([
  ['running', ['ok']],
  ['done', ['off']],
  ['backoff', ['down', 'Read its log. It is retried automatically.']],
  [CRASH_LOOP, ['down', 'Read its log. It is restarted automatically.']],
  [UNKNOWN, ['warn', 'See what is wrong with its host.']],
  ['failed', ['down', 'Read its log, then restart it. It is not retried.']],
  ['stopped', ['warn', 'Restart it, unless this is intended.']],
  ['paused', ['warn', 'On its host, run docker unpause.']],
])

/** For a container that could not be created or started, and so has no log. */
const UNSTARTED_ADVICE = new Map([
  ['backoff', 'Fix what keeps it from starting. It is retried automatically.'],
  ['failed', 'Fix what keeps it from starting, then restart it. It is not retried.'],
])

/** For a child that waits for something in its `needs`, which may never come by itself. */
const NEEDS_ADVICE: readonly [kind: string, advice: string | NextStep][] = [
  ['role', 'Start a node with that role, or check the one that has it.'],
  ['service', { text: 'Check that service with', command: 'serfnode ps' }],
]

/** The status of a child or a replica. `state` is its diagnosis. */
export const containerItemStatus = (
  child: Child,
  problemSince: string | undefined,
  state = taskState(child),
): ItemStatus => {
  const { since, health, waiting_for = [], last_reason, last_lines } = child
  if (health && state === 'unhealthy') {
    const advice = 'Read its log and the output of its health check.'
    return {
      level: 'down',
      state: statePhrase(state),
      reason: health.output && `“${health.output.trim()}”`,
      since: health.since,
      steps: toSteps(advice),
    }
  }
  if (waiting_for.length > 0) {
    const advice = NEEDS_ADVICE.find(([kind]) =>
      waiting_for.some((dependency) => missingKind(dependency) === kind),
    )?.[1]
    return {
      level: advice ? 'warn' : 'busy',
      state: `${statePhrase(state)}${state === 'waiting' ? '' : ', and waits'} for ${formatWaits(waiting_for)}`,
      since,
      steps: toSteps(advice),
    }
  }
  const [level, advice] = CONTAINER_STATES.get(state) ?? ['busy']
  const text = statePhrase(state)
  if (level === 'ok' || level === 'off') return { level, state: text, since }
  const lastLine = level === 'down' && last_lines?.at(-1)
  return {
    level,
    state: text,
    steps: toSteps((!mayHaveLog(child) && UNSTARTED_ADVICE.get(state)) || advice),
    since: (level !== 'busy' && problemSince) || since,
    reason: joinReasons([last_reason, lastLine && `“${lastLine}”`]),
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

const UNREACHABLE_STATUS = {
  level: 'down',
  state: `is ${UNREACHABLE}`,
  reason: 'it is down, or the network is partitioned',
  steps: toSteps(CHECK_MACHINE),
} as const satisfies ItemStatus

/** A problem with the member itself, regardless of what it runs. */
export const memberProblem = (member: Member, data: ClusterData): ItemStatus | undefined => {
  const { self, nodes, servicesProblem } = data
  const { partition } = nodes.get(self)?.status ?? {}
  const { state, since } = partition?.missing.find(({ id }) => id === member.id) ?? {}
  if (member.id === self && partition?.isolated) {
    const advice = {
      text: 'Check its network. The other nodes may be fine, so run on one of them',
      command: 'serfnode open',
      is_local: true,
    }
    const failedMembers = data.members.filter(({ status }) => status === 'failed')
    return {
      ...UNREACHABLE_STATUS,
      reason: 'it reaches no other node',
      since: partition.missing[0]?.since,
      steps: toSteps(advice),
      // If only one other machine is unreachable, that one may just as well be dead.
      isCause: new Set(failedMembers.map(({ addr }) => addr)).size > 1,
    }
  }
  if (state === 'no gossip') {
    const [overload] = listOverloads(
      data.hosts?.hosts.filter((host) => host.member === member.id || host.member === self) ?? [],
    )
    const advice = overload
      ? `Reduce the load first. ${overload}.`
      : `Check that port ${Number(member.port)} is open for UDP and TCP.`
    return {
      ...UNREACHABLE_STATUS,
      reason: 'it is running, but no gossip reaches it',
      since,
      steps: toSteps(advice),
    }
  }
  if (member.status === 'failed') return { ...UNREACHABLE_STATUS, since }
  if (member.refused) {
    return {
      level: 'warn',
      state: 'is refused',
      reason: `it advertises an invalid ${member.refused}`,
      steps: toSteps('Correct that setting, and start it again.'),
    }
  }
  const { problem } = nodes.get(member.id) ?? {}
  if (!problem && servicesProblem && hostToQuery(data)?.id === member.id) {
    return {
      level: 'warn',
      state: 'does not report its services',
      reason: toRootCause(servicesProblem),
    }
  }
  if (!isAlive(member) || !(problem || state)) return undefined
  return {
    level: 'warn',
    state: 'does not respond',
    reason: problem && toRootCause(problem),
    since,
    steps: toSteps(
      `If this persists, check its machine, and that TCP port ${getPeerPort(member)} is open.`,
    ),
  }
}

/** Leaves out notices, which are in the timeline, and warnings about members that are shown as unreachable. */
export const warningStatus = (
  { warnings, steps }: Warnings,
  { hosts, members }: ClusterData,
): ItemStatus | undefined => {
  const isShownElsewhere = (text: string): boolean =>
    hosts?.notices.some((notice) => text.includes(notice.text)) ||
    members.some(
      (member) => !isAlive(member) && text.startsWith(`${joinHostPort(member.addr, member.port)} `),
    )
  const reason = joinReasons(warnings.filter((text) => !isShownElsewhere(text)))
  return reason
    ? { level: 'warn', state: 'has a warning', reason, ...(steps && { steps }) }
    : undefined
}
