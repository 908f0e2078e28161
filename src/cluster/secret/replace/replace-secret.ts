// The coordinator of a replacement: the member on which the command runs.

import { randomBytes } from 'node:crypto'
import { SerfnodeError } from '../../../lib/errors.ts'
import { joinHostPort } from '../../../lib/net.ts'
import { clusterId, SECRET_BYTES } from '../secret.ts'
import type { Candidate } from './candidates.ts'
import type { Proposal, SecretReply, SecretRequest } from './messages.ts'
import {
  type Absentee,
  findUnknownName,
  listNames,
  notReady,
  planReplacement,
  type ReplacementPlan,
  refusal,
  type SurveyedMember,
} from './plan-replacement.ts'
import { compareBallots, hasRetired, type SecretState } from './secret-state.ts'
import type { SurveyAnswer } from './send-request.ts'

export type ReplaceSecretOptions = {
  self: string
  host: string | undefined
  exclude: readonly string[]
  state(): SecretState
  /** Undefined while Serf's list of members is not available. */
  candidates(): readonly Candidate[] | undefined
  /** Sends a request with this node's current key, also to this node itself. Never rejects. */
  send(member: Candidate, request: SecretRequest): Promise<SurveyAnswer>
  now(): number
  /** Rejects if the agent stops. */
  wait(ms: number): Promise<void>
  random(): number
}

/** The outcome as the API shows it. */
export type ReplacementReport = {
  /** The id of the new secret. */
  cluster: string
  members: number
  /** Members that have saved the new secret, and will switch to it by themselves. */
  pending: string[]
  away: Absentee[]
  shut_out: string[]
}

/** Long enough for Serf to notice a member that has just died, and for a new host to sync. */
const AGREE_TIMEOUT_MS = 45_000
/** Twice what a member allows its Serf for the restart. */
const SWITCH_TIMEOUT_MS = 40_000
const RETRY_MS = 500
const SWITCH_POLL_MS = 250

/**
 * Resolves once the members use a secret that this call has created. A replacement that an earlier
 * call began is finished first, since a member that is out of reach may already use its secret.
 * Rejects with the ClusterError `conflict` or `keys`.
 */
export const replaceSecret = async (options: ReplaceSecretOptions): Promise<ReplacementReport> => {
  const { self, state, now, wait, random } = options
  /** What to report for each secret that this call has offered, should it be chosen. */
  const offers: { secret: Buffer; report: ReplacementReport }[] = []
  const findChosen = () =>
    offers.findLast(({ secret }) => state().secret.equals(secret) || hasRetired(state(), secret))
  let { exclude } = options
  let deadline = now() + AGREE_TIMEOUT_MS

  const attempt = async (): Promise<void> => {
    const cluster = clusterId(state().secret)
    const survey = await surveyMembers(cluster, options)
    // Another coordinator may have finished this call's replacement during the survey.
    if (findChosen()) return
    const plan = planReplacement({ self, survey, exclude })
    const unknown = offers.length === 0 ? findUnknownName(survey, exclude) : undefined
    if (unknown !== undefined) throw refusal(`there is no member or host ${unknown}`)
    // Once banned, always banned: a later survey may lack the host that knew of a removal.
    exclude = plan.shutOut.ids
    const secret = randomBytes(SECRET_BYTES)
    offers.push({ secret, report: toReport(secret, plan) })
    const chosen = await chooseSecret({ cluster, survey, secret, exclude }, plan, options)
    const pending = await announceChoice(chosen.secret, chosen.plan, options)
    const offer = offers.find((own) => own.secret.equals(chosen.secret))
    if (offer) offer.report = { ...toReport(chosen.secret, chosen.plan), pending }
    deadline = now() + AGREE_TIMEOUT_MS
  }

  for (;;) {
    await attempt().catch(async (error: unknown) => {
      if (findChosen()) return
      if (!(error instanceof SerfnodeError && error.retryable) || now() > deadline) throw error
      // The random part lets one of two coordinators finish before the other outbids it again.
      await wait(RETRY_MS * (1 + 2 * random()))
    })
    const chosen = findChosen()
    if (chosen) return chosen.report
  }
}

const toReport = (
  secret: Buffer,
  { participants, away, shutOut }: ReplacementPlan,
): ReplacementReport => ({
  cluster: clusterId(secret),
  members: participants.length,
  pending: [],
  away,
  shut_out: shutOut.names,
})

const surveyMembers = async (
  cluster: string,
  { self, host, candidates, send }: ReplaceSecretOptions,
): Promise<SurveyedMember[]> => {
  const members = candidates()
  if (!members)
    throw notReady('serf is not running on this node', { text: 'see', command: 'serfnode status' })
  const request = { cluster, member: self, host }
  return Promise.all(
    members.map(async (member) => ({
      ...member,
      answer: member.presence === 'left' ? ('silent' as const) : await send(member, request),
    })),
  )
}

type Round = {
  /** The id of the secret that is to be replaced. */
  cluster: string
  survey: readonly SurveyedMember[]
  secret: Buffer
  exclude: readonly string[]
}

/** Runs both phases of Paxos. Every participant must grant each, so that none is left behind. */
const chooseSecret = async (
  { cluster, survey, secret, exclude }: Round,
  ownPlan: ReplacementPlan,
  options: ReplaceSecretOptions,
): Promise<{ secret: Buffer; plan: ReplacementPlan }> => {
  const { self, host } = options
  const sender = { cluster, member: self, host }
  const rounds = ownPlan.participants.map(({ answer }) => answer.promised?.round ?? 0)
  const ballot = { round: Math.max(...rounds) + 1, nonce: Math.floor(options.random() * 2 ** 48) }
  const promises = await requireAll(ownPlan, { ...sender, prepare: ballot }, options)
  const [earlier] = promises
    .flatMap(({ accepted }) => accepted ?? [])
    .sort((a, b) => compareBallots(b.ballot, a.ballot))
  const plan = earlier
    ? planReplacement({ self, survey, exclude: [...exclude, ...earlier.excluded] })
    : ownPlan
  const accept: Proposal = {
    ballot,
    secret: earlier?.secret ?? secret.toString('base64'),
    members: plan.participants.map(({ addr, port, peer }) => ({
      address: joinHostPort(addr, port),
      peer_port: peer?.port,
    })),
    excluded: plan.shutOut.ids,
  }
  await requireAll(plan, { ...sender, accept }, options)
  return { secret: Buffer.from(accept.secret, 'base64'), plan }
}

const requireAll = async (
  { participants }: ReplacementPlan,
  request: SecretRequest,
  { send }: ReplaceSecretOptions,
): Promise<SecretReply[]> => {
  const answers = await Promise.all(participants.map((member) => send(member, request)))
  const isGranted = (answer: SurveyAnswer | undefined): answer is SecretReply =>
    typeof answer === 'object' && answer.ok
  const failed = participants.filter((_, index) => !isGranted(answers[index]))
  if (failed.length === 0) return answers.filter(isGranted)
  throw notReady(
    `these members did not agree: ${listNames(failed.map(({ name }) => name))}; see their logs, and run the command again`,
  )
}

/** Makes the participants switch, this node first. Returns the names of those that have not. */
const announceChoice = async (
  secret: Buffer,
  { participants }: ReplacementPlan,
  { self, host, send, now, wait }: ReplaceSecretOptions,
): Promise<string[]> => {
  const request = { cluster: clusterId(secret), member: self, host }
  const deadline = now() + SWITCH_TIMEOUT_MS
  for (const member of participants) if (member.id === self) await send(member, request)
  for (let pending = participants; ; await wait(SWITCH_POLL_MS)) {
    const answers = await Promise.all(pending.map((member) => send(member, request)))
    pending = pending.filter((_, index) => !hasSwitched(answers[index], request.cluster))
    if (pending.length === 0 || now() > deadline) return pending.map(({ name }) => name)
  }
}

const hasSwitched = (answer: SurveyAnswer | undefined, id: string): boolean =>
  typeof answer === 'object' &&
  ((answer.cluster === id && !answer.is_switching) || answer.retired.includes(id))
