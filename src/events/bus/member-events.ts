import { classifyChange, type MemberChangeType } from '../../cluster/catalog/change.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import { hasSameTags } from '../../cluster/catalog/member.ts'
import type { CatalogSnapshot } from '../../cluster/catalog/snapshot.ts'
import { runOnEachChange } from '../../lib/async.ts'
import type { MemberEvent } from './types.ts'

type MemberEventsOptions = {
  catalog: { snapshot(): CatalogSnapshot; changes(signal: AbortSignal): AsyncIterable<unknown> }
  /** The members as last reported, by id. `publish` updates it. */
  reportedMembers(): ReadonlyMap<string, Member>
  publish(event: MemberEvent): void
  signal: AbortSignal
}

const EVENT_ORDER: readonly MemberChangeType[] = [
  'member-join',
  'member-update',
  'member-leave',
  'member-failed',
  'member-reap',
]

/**
 * Publishes changes of the catalog as member events, grouped by type, until the signal aborts. It
 * compares the last report with the current members instead of replaying each change, so that a
 * restarted or slow agent reports the net change.
 */
export const emitMemberEvents = async (options: MemberEventsOptions): Promise<void> => {
  const { catalog, reportedMembers, publish, signal } = options
  const publishChanges = (): void => {
    const { version, members } = catalog.snapshot()
    // Before the first member list nothing is known, which is not the same as no members.
    if (version > 0) for (const event of diffMembers(reportedMembers(), members)) publish(event)
  }
  await runOnEachChange(catalog.changes(signal), publishChanges)
}

/** The events that lead from the reported members to the current ones. */
export const diffMembers = (
  reported: ReadonlyMap<string, Member>,
  members: readonly Member[],
): MemberEvent[] => {
  const changed = new Map<MemberChangeType, Member[]>(EVENT_ORDER.map((type) => [type, []]))
  const currentIds = new Set<string>()
  for (const member of members) {
    currentIds.add(member.id)
    const previous = reported.get(member.id)
    if (previous && isSameMember(previous, member)) continue
    changed.get(classifyChange(previous?.status, member.status))?.push(member)
  }
  for (const member of reported.values()) {
    if (!currentIds.has(member.id)) changed.get('member-reap')?.push(member)
  }
  return [...changed].flatMap(([type, group]) =>
    group.length > 0 ? [{ type, members: group }] : [],
  )
}

const isSameMember = (a: Member, b: Member): boolean =>
  a === b ||
  (a.status === b.status &&
    a.addr === b.addr &&
    a.port === b.port &&
    a.refused === b.refused &&
    hasSameTags(a.tags, b.tags))
