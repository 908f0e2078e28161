// Keeps all but the latest tombstones of a table out of its file, which each save rewrites. They
// go into numbered segments beside it: `kv.tombstones-1.json` for `kv.json`. Releases that do not
// know the segments still find every record in the table's file.
import { readdir } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { removePath } from '../../lib/files.ts'
import { readStateFile, STATE_FORMAT, writeStateFile } from '../../lib/state-file.ts'
import { salvageRecords, type TableEntry } from './entry.ts'

export const SEGMENT_SIZE = 500

export const openTombstoneArchive = async (tablePath: string) => {
  const prefix = `${tablePath.replace(/\.json$/, '')}.tombstones-`
  const pathOf = (number: number): string => `${prefix}${number}.json`
  const segments = new Map<number, readonly TableEntry[]>()
  let lastNumber = 0

  const write = async (number: number, records: readonly TableEntry[]): Promise<void> => {
    if (records.length === 0) {
      await removePath(pathOf(number))
      segments.delete(number)
      return
    }
    await writeStateFile(pathOf(number), { format: STATE_FORMAT, records })
    segments.set(number, records)
  }

  for (const number of await listSegments(prefix)) {
    const { content } = await readStateFile(pathOf(number), salvageRecords())
    segments.set(number, content?.records ?? [])
    lastNumber = Math.max(lastNumber, number)
  }

  return {
    entries: (): TableEntry[] => [...segments.values()].flat(),
    add: (tombstones: readonly TableEntry[]): Promise<void> => write(++lastNumber, tombstones),
    /** Removes all other tombstones from the disk. */
    retain: async (isKept: (entry: TableEntry) => boolean): Promise<void> => {
      const pruned = [...segments].flatMap(([number, records]) => {
        const kept = records.filter(isKept)
        return kept.length > 0 && kept.length === records.length ? [] : { number, kept }
      })
      for (const { number, kept } of pruned) await write(number, kept)
    },
  }
}

const listSegments = async (prefix: string): Promise<number[]> => {
  const start = basename(prefix)
  const names = await readdir(dirname(prefix)).catch(() => [])
  return names.flatMap((name) => {
    const digits = name.startsWith(start) && /^(\d{1,12})\.json$/.exec(name.slice(start.length))
    return digits ? Number(digits[1]) : []
  })
}
