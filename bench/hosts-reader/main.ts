import { closeSync, openSync, readSync } from 'node:fs'
import { fakeMember } from '../fake-serf/members.ts'
import { findFault, type HostsFileFault } from './check.ts'

// `hosts-reader READS CHANGES CHUNK OWN_ROLE OWN_ADDRESS` reads /etc/hosts until it has done READS
// reads and seen CHANGES changes. CHUNK is the size of one read(2); libc uses 4096 bytes.
const [reads, changes, chunk] = process.argv.slice(2, 5).map(Number) as [number, number, number]
const [ownRole, ownAddress] = process.argv.slice(5)

export type ReaderResult = {
  reads: number
  /** How often the content differed from the previous read. */
  changes: number
  faults: Record<HostsFileFault, number>
  /** The first corrupt content, for debugging. */
  sample?: string
  ms: number
}

const bytes = Buffer.alloc(1 << 20)

const readHosts = (): number => {
  const file = openSync('/etc/hosts', 'r')
  try {
    let length = 0
    for (let read = -1; read !== 0; length += read) {
      read = readSync(file, bytes, length, Math.min(chunk, bytes.length - length), null)
    }
    return length
  } finally {
    closeSync(file)
  }
}

/** `listed` is a role, `all.ROLE`, or the node's own name, which is its role with a suffix. */
const lookup = (listed: string): string | undefined => {
  const name = listed.replace(/^all\.|-[0-9a-f]{6}$/g, '')
  if (name === ownRole) return ownAddress
  const index = Number(/^role(\d+)$/.exec(name)?.[1])
  return Number.isNaN(index) ? undefined : fakeMember(index, 0).addr.join('.')
}

const isForeign = (line: string): boolean => !line.includes('# kept by')
const first = bytes.toString('latin1', 0, readHosts())
const foreign = new Set(first.split('\n').filter(isForeign))
const torn = findFault(first, foreign, lookup)
if (torn) throw new Error(`the first read is already corrupt (${torn}):\n${first}`)

const MAX_DURATION_MS = 120_000

const result: ReaderResult = {
  reads: 0,
  changes: 0,
  faults: { empty: 0, 'no localhost': 0, 'half a line': 0, 'wrong address': 0 },
  ms: 0,
}
const startedAt = performance.now()
let last: Buffer | undefined
const isDone = (): boolean => {
  if (result.reads < reads || result.reads % 1000 !== 0) return false
  return result.changes >= changes || performance.now() - startedAt > MAX_DURATION_MS
}
for (; !isDone(); result.reads += 1) {
  const content = bytes.subarray(0, readHosts())
  // These bytes have already passed the check.
  if (last && content.equals(last)) continue
  const text = content.toString('latin1')
  const fault = findFault(text, foreign, lookup)
  if (fault) {
    result.faults[fault] += 1
    result.sample ??= text
  }
  // Corrupt content is checked and counted again if it repeats.
  last = fault ? undefined : Buffer.from(content)
  result.changes += 1
}
result.ms = performance.now() - startedAt
console.log(JSON.stringify(result))
