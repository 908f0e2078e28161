import type { KnownMember, KnownMembers } from './known-members.ts'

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
