import { type CatalogChange, diffMember } from '../../../cluster/catalog/change.ts'
import type { CatalogSnapshot } from '../../../cluster/catalog/snapshot.ts'

/** The changes that led to one catalog version, already serialized. */
type StreamEntry = { version: number; json: string }

const MAX_ENTRIES = 1_000
const MAX_CHARS = 1_000_000
/** A larger change is not listed: followers get a reset and read the member list again. */
const MAX_CHANGES_PER_ENTRY = 200

/**
 * The catalog's recent changes, stored once for all followers. A follower holds only a version, so a
 * slow one costs no memory, and it learns when the entries that it missed have been dropped.
 */
export const createJournal = (
  snapshot: () => CatalogSnapshot,
  toIndex: (version: number) => string,
) => {
  let latest = snapshot()
  /** `entries` has every change after this version. */
  let baseVersion = latest.version
  let entries: StreamEntry[] = []
  let chars = 0

  const resetTo = (version: number): void => {
    baseVersion = version
    entries = []
    chars = 0
  }
  const update = (): void => {
    const current = snapshot()
    if (current === latest) return
    const changes = diffSnapshots(latest, current)
    latest = current
    const { version, stale } = current
    if (changes.length > MAX_CHANGES_PER_ENTRY) {
      resetTo(version)
      return
    }
    const json = JSON.stringify({ index: toIndex(version), stale, changes })
    entries.push({ version, json })
    chars += json.length
    while (entries.length > MAX_ENTRIES || chars > MAX_CHARS) {
      const oldest = entries.shift()
      if (!oldest) return
      baseVersion = oldest.version
      chars -= oldest.json.length
    }
  }
  return {
    update,
    /** The entries after `version`; undefined if the journal does not cover it. */
    since: (version: number): readonly StreamEntry[] | undefined => {
      update()
      if (version < baseVersion || version > latest.version) return undefined
      return version === latest.version ? [] : entries.filter((entry) => entry.version > version)
    },
  }
}

export type CatalogJournal = ReturnType<typeof createJournal>

const diffSnapshots = (before: CatalogSnapshot, after: CatalogSnapshot): CatalogChange[] => {
  const previous = new Map(withoutSame(before, after).map((member) => [member.id, member]))
  const changes: CatalogChange[] = []
  for (const member of withoutSame(after, before)) {
    const change = diffMember(previous.get(member.id), member)
    previous.delete(member.id)
    if (change) changes.push(change)
  }
  for (const reaped of previous.values()) changes.push({ type: 'member-reap', member: reaped })
  return changes
}

/** Most changes leave all other members in their places. */
const withoutSame = ({ members }: CatalogSnapshot, other: CatalogSnapshot) =>
  members.filter((member, index) => member !== other.members[index])
