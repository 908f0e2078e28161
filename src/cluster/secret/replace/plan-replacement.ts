// Decides who gets a new secret, from what the members answered to a survey.

import type { NextStep } from '../../../lib/steps.ts'
import { ClusterError } from '../../cluster-error.ts'
import type { Candidate } from './candidates.ts'
import type { HostRoster, SecretReply } from './messages.ts'
import type { SurveyAnswer } from './send-request.ts'

export type SurveyedMember = Candidate & { answer: SurveyAnswer }

export type Absentee = { name: string; kind: 'host' | 'node' | 'serf' }

export type ReplacementPlan = {
  participants: (Candidate & { answer: SecretReply })[]
  /** The members that need the new token or keys to come back. */
  away: Absentee[]
  /** Removed and excluded members that may still be running: their names, and all ids. */
  shutOut: { names: string[]; ids: string[] }
}

type PlanInput = {
  self: string
  survey: readonly SurveyedMember[]
  /** Names or ids of members or hosts that must not get the secret. */
  exclude: readonly string[]
}

type RosterHost = HostRoster['hosts'][number]

/** Throws the ClusterError `conflict`, or `keys` if a later survey may succeed. */
export const planReplacement = ({ self, survey: asked, exclude }: PlanInput): ReplacementPlan => {
  const survey = asked.map((member) => ({ ...member, host: replyOf(member)?.host ?? member.host }))
  const { hosts, removed } = mergeRosters(self, survey)
  const excludedHosts = hosts.filter((host) => isNamed(host, exclude))
  const banned = [
    ...removed,
    ...exclude,
    ...excludedHosts.flatMap(({ id, member }) => [id, member]),
  ]
  const shutOut = findShutOut(survey, banned, [...removed, ...hosts.map(({ member }) => member)])
  if (shutOut.some(({ id }) => id === self)) {
    throw refusal('this node is removed or excluded; run the command on a member that stays')
  }
  const staying = survey.filter((member) => !shutOut.includes(member) && member.presence !== 'left')
  const participants = staying.flatMap((member) => {
    const answer = replyOf(member)
    return answer ? [{ ...member, answer }] : []
  })
  const awayHosts = hosts.filter(
    (host) => !isNamed(host, banned) && !participants.some((member) => runsOn(member, host)),
  )
  const awayMembers = staying.filter(
    (member) => !replyOf(member) && !hosts.some((host) => runsOn(member, host)),
  )
  const nameOf = (member: Candidate): string =>
    hosts.find((host) => runsOn(member, host))?.name ?? member.name

  assertUpToDate([
    ...staying.filter(({ answer }) => answer === 'outdated').map(nameOf),
    ...awayHosts.filter(({ is_outdated }) => is_outdated).map(({ name }) => name),
  ])
  assertReady(staying, nameOf)
  assertMajority(participants.length, [
    ...awayHosts,
    ...awayMembers.filter(({ presence, peer }) => presence === 'lost' && peer),
  ])
  const running = shutOut.filter((member) => member.presence === 'alive' || replyOf(member))
  return {
    participants,
    away: [
      ...awayHosts.map(({ name }): Absentee => ({ name, kind: 'host' })),
      ...awayMembers.map(({ name, peer }): Absentee => ({ name, kind: peer ? 'node' : 'serf' })),
    ],
    shutOut: {
      names: running.map(nameOf),
      ids: [...new Set([...banned, ...shutOut.map(({ id }) => id)])],
    },
  }
}

/** The first of `names` that no member or host has. */
export const findUnknownName = (
  survey: readonly SurveyedMember[],
  names: readonly string[],
): string | undefined => {
  const known = [...survey, ...survey.flatMap((member) => replyOf(member)?.roster?.hosts ?? [])]
  return names.find((name) => !known.some((entry) => isNamed(entry, [name])))
}

const replyOf = ({ answer }: SurveyedMember): SecretReply | undefined =>
  typeof answer === 'object' ? answer : undefined

const isNamed = (
  { id, name, host }: { id: string; name: string; host?: string },
  names: readonly string[],
): boolean => names.some((wanted) => wanted === id || wanted === name || wanted === host)

const runsOn = (member: Candidate, host: RosterHost): boolean =>
  member.host === host.id || member.id === host.member

/** A host that this node knows to be removed has no say about the others. */
const mergeRosters = (self: string, survey: readonly SurveyedMember[]): HostRoster => {
  const own = survey.find(({ id }) => id === self)
  const distrusted = (own && replyOf(own)?.roster?.removed) ?? []
  const rosters = survey
    .filter((member) => member === own || !isNamed(member, distrusted))
    .flatMap((member) => replyOf(member)?.roster ?? [])
  const hosts = new Map(rosters.flatMap(({ hosts }) => hosts.map((host) => [host.id, host])))
  return { hosts: [...hosts.values()], removed: rosters.flatMap(({ removed }) => removed) }
}

/**
 * The banned members, and the plain nodes on the machine of a banned host, which could read their
 * secret. Another host at that address means that the machine was added again, or shares a NAT.
 */
const findShutOut = (
  survey: readonly SurveyedMember[],
  banned: readonly string[],
  hostMembers: readonly string[],
): SurveyedMember[] => {
  const isBanned = (member: Candidate): boolean => isNamed(member, banned)
  const hostNodes = survey.filter(({ id, host }) => host !== undefined || hostMembers.includes(id))
  const isOnBannedMachine = ({ addr }: Candidate): boolean => {
    const hostsThere = hostNodes.filter((other) => other.addr === addr)
    return hostsThere.length > 0 && hostsThere.every(isBanned)
  }
  return survey.filter((member) => isBanned(member) || isOnBannedMachine(member))
}

const assertUpToDate = (outdated: readonly string[]): void => {
  if (outdated.length === 0) return
  throw refusal(
    `these members run an older version of Serfnode: ${listNames(outdated)}; upgrade or remove them first`,
  )
}

const SEE_STATUS = { text: 'see there', command: 'serfnode status', is_local: true }

const assertReady = (
  staying: readonly SurveyedMember[],
  nameOf: (member: Candidate) => string,
): void => {
  const silent = staying.filter(
    ({ presence, peer, answer }) => presence === 'alive' && peer && answer === 'silent',
  )
  if (silent.length > 0) {
    throw notReady(
      `these members are alive, but do not answer on the peer channel: ${listNames(silent.map(nameOf))}; check its TCP port and the load of their hosts, or leave them out with --exclude`,
    )
  }
  const switching = staying.filter((member) => replyOf(member)?.is_switching)
  if (switching.length > 0) {
    throw notReady(
      `these members have not finished the last replacement: ${listNames(switching.map(nameOf))}`,
      SEE_STATUS,
    )
  }
  const starting = staying.filter((member) => replyOf(member)?.is_starting)
  if (starting.length > 0) {
    throw notReady(
      `these hosts do not run services yet: ${listNames(starting.map(nameOf))}; wait, or leave them out with --exclude`,
      SEE_STATUS,
    )
  }
}

/** Two majorities share a member, so the sides of a partition cannot choose different secrets. */
const assertMajority = (present: number, missing: readonly { name: string }[]): void => {
  if (present > missing.length) return
  const names = listNames(missing.map(({ name }) => name))
  throw refusal(
    `only ${present} of ${present + missing.length} members answer, and more than half must; bring back ${names}, or leave out those that are off with --exclude`,
  )
}

const MAX_LISTED_NAMES = 10

export const listNames = (names: readonly string[]): string => {
  const distinct = [...new Set(names)]
  const more = distinct.length - MAX_LISTED_NAMES
  return `${distinct.slice(0, MAX_LISTED_NAMES).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

export const refusal = (reason: string): ClusterError => new ClusterError('conflict', reason)

export const notReady = (reason: string, ...steps: NextStep[]): ClusterError =>
  new ClusterError('keys', reason, { retryable: true, steps })
