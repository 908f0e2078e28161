// The results of this checkout's test runs, one line of JSON for each file as it ends. `--resume` and
// `npm run test:record` read them.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CACHE } from '../setup/paths.ts'
import type { Durations } from './durations.ts'
import type { FileResult } from './results.ts'

type JournalEntry =
  | { type: 'start' }
  | { type: 'result'; file: string; hasPassed: boolean; seconds: number }

const parseEntry = (line: string): JournalEntry[] => {
  try {
    return [JSON.parse(line)]
  } catch {
    return [] // empty, or cut off when its run was killed
  }
}

export const openJournal = (path = join(CACHE, 'test-results.jsonl')) => {
  const append = (entry: JournalEntry): void => {
    mkdirSync(dirname(path), { recursive: true })
    appendFileSync(path, `\n${JSON.stringify(entry)}`)
  }
  const read = (): JournalEntry[] =>
    existsSync(path) ? readFileSync(path, 'utf8').split('\n').flatMap(parseEntry) : []

  return {
    /** Marks the start of a run that can be resumed. */
    start: (): void => append({ type: 'start' }),
    add: ({ file, failures, skipped, ms }: FileResult): void => {
      const hasPassed = failures.length + skipped.length === 0
      append({ type: 'result', file, hasPassed, seconds: Math.round(ms / 100) / 10 })
    },
    /** The files whose last result since that start has no failure and no skip. */
    listPassed: (): Set<string> => {
      let passed: Set<string> | undefined
      for (const entry of read()) {
        if (entry.type === 'start') passed = new Set()
        else if (entry.hasPassed) passed?.add(entry.file)
        else passed?.delete(entry.file)
      }
      return passed ?? new Set()
    },
    /** Of the last time that each file passed. */
    readDurations: (): Durations =>
      Object.fromEntries(
        read().flatMap((entry) =>
          entry.type === 'result' && entry.hasPassed ? [[entry.file, entry.seconds]] : [],
        ),
      ),
  }
}
