import type { Member } from '../catalog/member.ts'

/** A current member, or one that disappeared without leaving. Saved in peers.json; times are unix ms. */
export type KnownMember = Readonly<
  Pick<Member, 'id' | 'name' | 'role' | 'addr' | 'port' | 'tags'> & {
    /** `failed`: Serf lists it as failed. `forgotten`: Serf no longer lists it, but it never left. */
    status: 'alive' | 'failed' | 'forgotten'
    /** When it was first seen alive. */
    firstSeen: number
    /** When it stopped being alive. Absent while it is alive. */
    lostAt?: number
    /**
     * Whether this node saw it disappear. If not, it may have left gracefully while this node was
     * down.
     */
    isWitnessed: boolean
    /** Its host is gone for good. Such a member is saved, but is not among the known members. */
    hasDeparted?: boolean
  }
>

export type KnownMembers = ReadonlyMap<string, KnownMember>

type KnownMembersContext = {
  self: string
  /** When this node or its agent started. Its own earlier members do not count as missing. */
  startedAt: number
  now: number
  /** Whether the local engine saw the member's container exit, which explains its absence. */
  isDead(member: Pick<Member, 'addr' | 'port' | 'tags'>): boolean
}

/** A killed node and its replacement may both be listed as alive for this long. */
const OVERLAP_MS = 15_000
const RETENTION_MS = 30 * 24 * 3_600_000
/** Also the number of members that are saved to disk. */
export const MAX_LOST_MEMBERS = 128

/**
 * Merges Serf's member list into the known members. A member is dropped if it has left or has been
 * replaced by another at its address or a newer one with its name. All others are remembered for
 * longer than Serf remembers them.
 */
export const updateKnownMembers = (
  before: KnownMembers,
  members: readonly Member[],
  { self, startedAt, now, isDead }: KnownMembersContext,
): KnownMembers => {
  const next = new Map<string, KnownMember>()
  const listed = new Set<string>([self])
  for (const member of members) {
    listed.add(member.id)
    const { id, name, role, addr, port, tags, status } = member
    if (id === self || member.refused || status === 'left' || status === 'none') continue
    const previous = before.get(id)
    // The catalog keeps the tags of a member for as long as nothing about it changes.
    if (previous?.tags === tags && previous.status === 'alive' && status === 'alive') {
      next.set(id, previous)
      continue
    }
    const fields = { id, name, role, addr, port, tags, firstSeen: previous?.firstSeen ?? now }
    if (status !== 'failed') next.set(id, { ...fields, status: 'alive', isWitnessed: true })
    else if (!isDead(member)) {
      const isWitnessed = previous?.isWitnessed ?? false
      next.set(id, { ...fields, status, lostAt: previous?.lostAt ?? now, isWitnessed })
    }
  }
  for (const previous of before.values()) {
    const { id } = previous
    if (listed.has(id) || isDead(previous)) continue
    next.set(id, { ...previous, status: 'forgotten', lostAt: previous.lostAt ?? now })
  }
  const local = members.filter(({ id }) => id === self)
  const alive = [...next.values()].filter(({ status }) => status === 'alive')
  if (alive.length === next.size) return next
  return pruneLostMembers(
    next,
    [...alive, ...local.map((member) => ({ ...member, firstSeen: startedAt }))],
    now,
  )
}

const pruneLostMembers = (
  known: Map<string, KnownMember>,
  alive: readonly Pick<KnownMember, 'name' | 'addr' | 'port' | 'firstSeen'>[],
  now: number,
): KnownMembers => {
  const aliveAddresses = new Set(alive.map(addressKey))
  const newest = new Map<string, number>()
  for (const { name, firstSeen } of alive) {
    newest.set(name, Math.max(firstSeen, newest.get(name) ?? 0))
  }
  const lost = [...known.values()]
    .flatMap((member) =>
      member.lostAt === undefined ? [] : [{ ...member, lostAt: member.lostAt }],
    )
    .sort((a, b) => b.lostAt - a.lostAt)
  let retained = 0
  for (const { id, name, status, lostAt, ...address } of lost) {
    const successorSeenAt = newest.get(name) ?? Number.NEGATIVE_INFINITY
    const isReplaced =
      aliveAddresses.has(addressKey(address)) || successorSeenAt > lostAt - OVERLAP_MS
    // Dropping a member that Serf still lists is pointless: the next update would add it again.
    const isRetained =
      status === 'failed' || (now - lostAt <= RETENTION_MS && ++retained <= MAX_LOST_MEMBERS)
    if (isReplaced || !isRetained) known.delete(id)
  }
  return known
}

const addressKey = ({ addr, port }: Pick<KnownMember, 'addr' | 'port'>): string => `${addr} ${port}`

/**
 * The known members at startup. A restarted agent continues with the state of its predecessor. A
 * restarted node knows only where members used to be, not which of them have left since.
 */
export const restoreKnownMembers = (
  remembered: readonly KnownMember[],
  { isAgentRestart, now }: { isAgentRestart: boolean; now: number },
): KnownMembers =>
  new Map(
    remembered.map(({ lostAt, ...member }) => [
      member.id,
      {
        ...member,
        // The clock may have been set back since.
        firstSeen: Math.min(member.firstSeen, now),
        ...(lostAt !== undefined && { lostAt: Math.min(lostAt, now) }),
        ...(!isAgentRestart && {
          status: 'forgotten' as const,
          lostAt: Math.min(lostAt ?? now, now),
          isWitnessed: false,
        }),
      },
    ]),
  )
