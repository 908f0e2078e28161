import { readdirSync, readFileSync, type Stats, statSync } from 'node:fs'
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

/**
 * What a process has mounted at each of its mount points, from its /proc/PID/mountinfo: the device and
 * the path on that device, such as `8:1 /srv/shop/data`. The path follows a rename, and ends in
 * `//deleted` after a removal, so it tells a folder from one that has taken its name.
 */
export const parseMountTable = (mountinfo: string): Record<string, string> =>
  Object.fromEntries(
    mountinfo.split('\n').flatMap((line) => {
      const [, , device, root, mountPoint] = line.split(' ').map(decodeOctal)
      return mountPoint === undefined ? [] : [[mountPoint, `${device} ${root}`]]
    }),
  )

const decodeOctal = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)))
