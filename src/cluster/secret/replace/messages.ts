// What members tell each other while they replace the secret. A request and its reply travel over
// the peer channel only, and parts of them are saved in the secret file.

import * as v from 'valibot'
import { MAX_RETIRED_SECRETS } from '../secret.ts'

const MAX_MEMBERS = 10_000

const NameSchema = v.pipe(
  v.string(),
  v.check((name) => /^\P{C}{1,255}$/u.test(name), 'expected a name'),
)
const listOf = <Item extends v.GenericSchema>(item: Item) =>
  v.pipe(v.array(item), v.maxLength(MAX_MEMBERS))

const ClusterIdSchema = v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/))

export const RetiredSchema = v.pipe(v.array(ClusterIdSchema), v.maxLength(MAX_RETIRED_SECRETS))

/** Orders the attempts to replace one secret. The random `nonce` breaks ties. */
export const BallotSchema = v.object({
  round: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(2 ** 32)),
  nonce: v.pipe(v.number(), v.integer(), v.minValue(0)),
})

export const ProposalSchema = v.object({
  ballot: BallotSchema,
  /** The new secret in base64. */
  secret: v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/]{43}=$/)),
  /** The members that it is offered to. */
  members: listOf(
    v.object({
      address: NameSchema,
      peer_port: v.optional(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535))),
    }),
  ),
  /** The ids of members and hosts that must not get it, whoever finishes the replacement. */
  excluded: listOf(NameSchema),
})

/** With neither `prepare` nor `accept`, it only asks for the status. */
export const SecretRequestSchema = v.object({
  /** The id of the sender's current secret. */
  cluster: ClusterIdSchema,
  member: NameSchema,
  host: v.optional(NameSchema),
  prepare: v.optional(BallotSchema),
  accept: v.optional(ProposalSchema),
})

/** What a host knows from the scheduler's records. */
const HostRosterSchema = v.object({
  hosts: listOf(
    v.object({ id: NameSchema, name: NameSchema, member: NameSchema, is_outdated: v.boolean() }),
  ),
  /** The ids of removed hosts, and of their last members. */
  removed: listOf(NameSchema),
})

export const SecretReplySchema = v.object({
  cluster: ClusterIdSchema,
  retired: RetiredSchema,
  /** False if `prepare` or `accept` is refused. */
  ok: v.boolean(),
  promised: v.optional(BallotSchema),
  /** Only in the reply to a granted `prepare`. */
  accepted: v.optional(ProposalSchema),
  /** Its Serf or its proxy does not use the current secret yet. */
  is_switching: v.boolean(),
  /** It is a host that has not read its id yet, and so may be a removed one. */
  is_starting: v.boolean(),
  host: v.optional(NameSchema),
  /** Absent unless it is a host. */
  roster: v.optional(HostRosterSchema),
})

export type Ballot = v.InferOutput<typeof BallotSchema>
export type Proposal = v.InferOutput<typeof ProposalSchema>
export type HostRoster = v.InferOutput<typeof HostRosterSchema>
export type SecretRequest = v.InferOutput<typeof SecretRequestSchema>
export type SecretReply = v.InferOutput<typeof SecretReplySchema>
