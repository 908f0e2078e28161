import type { Member } from './member.ts'

export type MemberChangeType =
  | 'member-join'
  | 'member-leave'
  | 'member-failed'
  | 'member-update'
  | 'member-reap'

/**
 * A change of the catalog, named like Serf's events. `snapshot` means "read the snapshot again": it
 * replaces a backlog of changes, and is sent when the catalog becomes stale or fresh.
 */
export type CatalogChange = Readonly<
  { type: MemberChangeType; member: Member } | { type: 'snapshot' }
>

const EVENT_BY_NEW_STATUS: Partial<Record<Member['status'], MemberChangeType>> = {
  alive: 'member-join',
  left: 'member-leave',
  failed: 'member-failed',
}

/**
 * The change between two versions of a member. Serf has an event for `left` but none for `leaving`,
 * so entering and leaving that status are both updates.
 */
export const diffMember = (
  before: Member | undefined,
  after: Member | undefined,
): CatalogChange | null => {
  if (before === after) return null
  if (!after) return before ? { type: 'member-reap', member: before } : null
  return { type: classifyChange(before?.status, after.status), member: after }
}

/** The type of a change to a member that is still listed. */
export const classifyChange = (
  before: Member['status'] | undefined,
  after: Member['status'],
): MemberChangeType => {
  const isLeaveCancelled = before === 'leaving' && after === 'alive'
  const event = before === after || isLeaveCancelled ? undefined : EVENT_BY_NEW_STATUS[after]
  return event ?? 'member-update'
}
