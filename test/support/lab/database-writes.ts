// The records of `database-client.sh`, and what they show.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'

/** A row that the database has acknowledged to the client on `host`. Times are in Unix ms. */
export type AcknowledgedWrite = { id: string; host: string; sent: number; at: number }

export const RECORDS = '/srv/records'

/** Reads the hosts' disks, so it includes those that are off. Sorted by time. */
export const readWrites = (
  lab: Lab,
  hosts: readonly string[],
  file = 'writes',
): AcknowledgedWrite[] =>
  hosts
    .flatMap((host) => {
      const text = readFileSync(join(labNames(lab.id).folder, host, RECORDS, file), 'utf8')
      return [...text.matchAll(/^(\S+) (\d+) (\d+)\n/gm)].map(([, id = '', sent, at]) => ({
        id,
        host,
        sent: Number(sent) / 1000,
        at: Number(at) / 1000,
      }))
    })
    .sort((a, b) => a.at - b.at)

/** The times without a write for the client on `host`, in ms, the longest first. */
export const findGaps = (
  writes: readonly AcknowledgedWrite[],
  host: string,
  since: number,
): number[] => {
  const times = writes.flatMap((write) => (write.host === host && write.at > since ? write.at : []))
  return times.map((at, index) => at - (times[index - 1] ?? since)).sort((a, b) => b - a)
}
