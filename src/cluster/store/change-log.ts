import type { TableEntry } from './entry.ts'

type Change = { entry: TableEntry; sequence: number }

/** Numbers a table's changes, and finds the recent ones without a look at the others. */
export const createChangeLog = (isCurrent: (entry: TableEntry) => boolean) => {
  let changes: Change[] = []
  let lastSequence = 0
  let compactedLength = 0

  const compact = (): void => {
    changes = changes.filter(({ entry }) => isCurrent(entry))
    compactedLength = changes.length
  }

  return {
    append: (entry: TableEntry): void => {
      changes.push({ entry, sequence: ++lastSequence })
      // Compacting only after the log has doubled costs each write a constant.
      if (changes.length > 2 * compactedLength) compact()
    },
    compact,
    lastSequence: (): number => lastSequence,
    /** The entries that are still current, the oldest change first. */
    after: (sequence: number): TableEntry[] =>
      changes
        .slice(changes.findLastIndex((change) => change.sequence <= sequence) + 1)
        .map(({ entry }) => entry)
        .filter(isCurrent),
  }
}
