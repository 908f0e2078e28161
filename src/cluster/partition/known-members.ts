import type { Member } from '../catalog/member.ts'

/** A member that this node sees, or has seen and not heard the end of. Times are unix ms. */
export type KnownMember = Readonly<
  Pick<Member, 'id' | 'name' | 'role' | 'addr' | 'port' | 'tags'> & {
    /** `failed`: Serf says so; `forgotten`: Serf does not list it any more, and it never left. */
    status: 'alive' | 'failed' | 'forgotten'
    /** Seen alive for the first time. */
    firstSeen: number
    /** Since when it is not alive; absent while it is. */
    lostAt?: number
    /**
     * Whether this node has seen it go. Of others it cannot tell: they may have left while this node
     * was off.
     */
    isWitnessed: boolean
  }
>

export type KnownMembers = ReadonlyMap<string, KnownMember>

export type KnownMembersContext = {
  self: string
  /** When this node, or its agent, was started: what it was before is nobody to miss. */
  startedAt: number
  now: number
  /** Whether the own engine has seen the member's container end: then it is no riddle. */
  isDead(member: Pick<Member, 'addr' | 'port' | 'tags'>): boolean
}

/** So long a killed node and the one that takes its place may both seem to be alive. */
const OVERLAP_MS = 15_000
const FORGET_MS = 30 * 24 * 3_600_000
/** As many as are kept on disk. */
export const MAX_LOST_MEMBERS = 128

/**
 * What is known after a look at Serf's list. Who left is forgotten, and so is who has a successor:
 * another member at its address, or a later one of its name. All others are kept, for longer than
 * Serf does.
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
    const was = before.get(id)
    const seen = { id, name, role, addr, port, tags, firstSeen: was?.firstSeen ?? now }
    if (status !== 'failed') next.set(id, { ...seen, status: 'alive', isWitnessed: true })
    else if (!isDead(member)) {
      const isWitnessed = was?.isWitnessed ?? false
      next.set(id, { ...seen, status, lostAt: was?.lostAt ?? now, isWitnessed })
    }
  }
  for (const [id, was] of before) {
    if (listed.has(id) || isDead(was)) continue
    next.set(id, { ...was, status: 'forgotten', lostAt: was.lostAt ?? now })
  }
  const own = members.filter(({ id }) => id === self)
  const alive = [...next.values()].filter(({ status }) => status === 'alive')
  return trimmed(next, [...alive, ...own.map((one) => ({ ...one, firstSeen: startedAt }))], now)
}

const trimmed = (
  known: Map<string, KnownMember>,
  alive: readonly Pick<KnownMember, 'name' | 'addr' | 'port' | 'firstSeen'>[],
  now: number,
): KnownMembers => {
  const places = new Set(alive.map(placeOf))
  const newest = new Map<string, number>()
  for (const { name, firstSeen } of alive) {
    newest.set(name, Math.max(firstSeen, newest.get(name) ?? 0))
  }
  const lost = [...known.values()]
    .flatMap((one) => (one.lostAt === undefined ? [] : [{ ...one, lostAt: one.lostAt }]))
    .sort((a, b) => b.lostAt - a.lostAt)
  let kept = 0
  for (const { id, name, status, lostAt, ...at } of lost) {
    const later = newest.get(name) ?? Number.NEGATIVE_INFINITY
    const isReplaced = places.has(placeOf(at)) || later > lostAt - OVERLAP_MS
    // Whom Serf lists is known again at the next look.
    const isKept = status === 'failed' || (now - lostAt <= FORGET_MS && ++kept <= MAX_LOST_MEMBERS)
    if (isReplaced || !isKept) known.delete(id)
  }
  return known
}

const placeOf = ({ addr, port }: Pick<KnownMember, 'addr' | 'port'>): string => `${addr} ${port}`

/**
 * What a node knows before its first look. A new agent goes on with what its predecessor saw. A node
 * that was started again knows only where others once were: who left meanwhile is not known.
 */
export const restoreKnownMembers = (
  remembered: readonly KnownMember[],
  { isAgentRestart, now }: { isAgentRestart: boolean; now: number },
): KnownMembers =>
  new Map(
    remembered.map(({ lostAt, ...one }) => [
      one.id,
      {
        ...one,
        // The clock may have been set back since.
        firstSeen: Math.min(one.firstSeen, now),
        ...(lostAt !== undefined && { lostAt: Math.min(lostAt, now) }),
        ...(!isAgentRestart && {
          status: 'forgotten' as const,
          lostAt: Math.min(lostAt ?? now, now),
          isWitnessed: false,
        }),
      },
    ]),
  )
