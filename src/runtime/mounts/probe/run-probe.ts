import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs'
import { parseMountTable } from './mount-table.ts'
import { scanPath } from './scan-path.ts'

const isOpen = ({ mode, uid }: Stats): boolean => uid !== 0 || (mode & 0o077) !== 0

const ACTIONS: Record<string, (subject: string) => unknown> = {
  scan: (path) => ({ ...scanPath(path, false), isOpen: isOpen(statSync(path)) }),
  hash: (path) => scanPath(path, true),
  read: (folder) =>
    readdirSync(folder)
      .filter((name) => name.endsWith('.json'))
      .map((name) => readFileSync(`${folder}/${name}`, 'utf8')),
  mounts: (pid) => {
    try {
      return parseMountTable(readFileSync(`/proc/${pid}/mountinfo`, 'utf8'))
    } catch {
      // The process has ended, and holds nothing.
      return {}
    }
  },
}

/** A line of JSON for each `scan:PATH`, `hash:PATH`, `mounts:PID`, or `read:FOLDER` for the texts of its JSON files. */
export function* runProbe(args: readonly string[]): Generator<string> {
  for (const argument of args) {
    const [, action = '', subject] = /^(scan|hash|read|mounts):(.+)$/.exec(argument) ?? []
    if (subject !== undefined) yield JSON.stringify(ACTIONS[action]?.(subject))
  }
}
