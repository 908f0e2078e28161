// One member's part in replacing the secret, as pure transitions of its saved state. The members
// agree on the new secret by single-decree Paxos: see docs/internals/secret-replacement.md.

import {
  type ClusterSecret,
  clusterId,
  type KeyEpochs,
  MAX_RETIRED_SECRETS,
  toKeyEpochs,
} from '../secret.ts'
import type { Ballot, HostRoster, Proposal, SecretReply, SecretRequest } from './messages.ts'

export type SecretState = ClusterSecret & {
  /** The ids of the cluster's earlier secrets, oldest first. */
  retired?: readonly string[]
  /** This member refuses lower ballots. */
  promised?: Ballot
  /** The secret that may have been chosen to follow this one. */
  accepted?: Proposal
}

/** What a member knows besides its saved state. */
export type MemberFacts = {
  isSwitching: boolean
  isStarting: boolean
  host?: string
  roster?: HostRoster
}

export const compareBallots = (a: Ballot, b: Ballot): number =>
  a.round - b.round || a.nonce - b.nonce

export const pendingSecret = ({ accepted }: SecretState): Buffer | undefined =>
  accepted && Buffer.from(accepted.secret, 'base64')

export const hasRetired = ({ retired }: Pick<SecretState, 'retired'>, secret: Buffer): boolean =>
  retired?.includes(clusterId(secret)) ?? false

/** The ids of all secrets that this cluster has had, the current one last. */
export const secretHistory = ({ secret, retired = [] }: SecretState): string[] => [
  ...retired,
  clusterId(secret),
]

/** Adds to the retired ids. Returns `state` itself if none is new. */
export const withRetired = (state: SecretState, ids: readonly string[]): SecretState => {
  const known = secretHistory(state)
  const added = [...new Set(ids)].filter((id) => !known.includes(id))
  if (added.length === 0) return state
  return { ...state, retired: [...(state.retired ?? []), ...added].slice(-MAX_RETIRED_SECRETS) }
}

/** Retires the current secret, and ends any replacement of it. */
export const switchSecret = (
  state: SecretState,
  secret: Buffer,
  { epoch, epochs }: KeyEpochs = toKeyEpochs(0),
): SecretState => withRetired({ secret, epoch, epochs }, secretHistory(state))

/** A member uses only a chosen secret, so one that uses the accepted secret proves the choice. */
export const learnChoice = (state: SecretState, usedByOther: string): SecretState => {
  const pending = pendingSecret(state)
  return pending && clusterId(pending) === usedByOther ? switchSecret(state, pending) : state
}

/** The reply may be sent only once `next` is on disk. */
export const answerRequest = (
  before: SecretState,
  request: SecretRequest,
  facts: MemberFacts,
): { next: SecretState; reply: SecretReply } => {
  const state = learnChoice(before, request.cluster)
  const ballot = request.prepare ?? request.accept?.ballot
  const isGranted = ballot !== undefined && mayGrant(state, ballot, request, facts)
  const accepted = request.accept && { accepted: request.accept }
  const next = isGranted ? { ...state, promised: ballot, ...accepted } : state
  const reply = {
    cluster: clusterId(next.secret),
    retired: [...(next.retired ?? [])],
    ok: ballot === undefined || isGranted,
    promised: next.promised,
    accepted: isGranted && request.prepare ? next.accepted : undefined,
    is_switching: facts.isSwitching || state !== before,
    is_starting: facts.isStarting,
    host: facts.host,
    roster: facts.roster,
  }
  return { next, reply }
}

const mayGrant = (
  { secret, promised }: SecretState,
  ballot: Ballot,
  { cluster, member, host = member }: SecretRequest,
  { roster }: MemberFacts,
): boolean =>
  cluster === clusterId(secret) &&
  !roster?.removed.some((id) => id === member || id === host) &&
  (promised === undefined || compareBallots(ballot, promised) >= 0)
