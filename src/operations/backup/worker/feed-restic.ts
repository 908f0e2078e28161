// Hands the data of a source to `restic backup`, and notices when restic no longer moves it.
import type { ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { Duplex } from 'node:stream'
import { embedScript } from '../../../lib/embed-script.ts'

export const FEEDER = ['sh', '-c', embedScript('./feed-restic.sh', import.meta.url)]

const IDLE_CHECKS = 6
/** More than a restic that only waits reads and writes between two checks. */
const IDLE_BYTES = 16_384

/**
 * All that a process has read and written. On a slow link restic takes no data for many minutes
 * while it sends its buffers, and reports nothing either. NaN if the kernel does not tell.
 */
const readMovedBytes = ({ pid }: ChildProcess): number => {
  try {
    const [, read, , written] = readFileSync(`/proc/${pid}/io`, 'utf8').split(/\s+/)
    return Number(read) + Number(written)
  } catch {
    return Number.NaN
  }
}

/** Ends `source` early if restic's pipes close. The time that `source` takes is never a stall. */
export const feedRestic = async (
  child: ChildProcess,
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { patienceMs, onAsked, onStall }: { patienceMs: number; onAsked(): void; onStall(): void },
): Promise<void> => {
  const [data, done] = child.stdio.slice(3) as [Duplex, Duplex]
  for (const pipe of [data, done]) pipe.on('error', () => {})
  // A dump must not begin while restic still waits for a lock.
  await new Promise((resolve) => done.once('data', resolve).once('close', resolve))
  if (done.destroyed) return
  onAsked()
  let [waitsForRestic, movedBytes, idleChecks] = [false, 0, 0]
  const checks = setInterval(() => {
    const before = movedBytes
    movedBytes = readMovedBytes(child)
    idleChecks = waitsForRestic && movedBytes - before < IDLE_BYTES ? idleChecks + 1 : 0
    if (idleChecks === IDLE_CHECKS) onStall()
  }, patienceMs / IDLE_CHECKS).unref()
  child.once('close', () => clearInterval(checks))
  try {
    for await (const chunk of source) {
      waitsForRestic = true
      await new Promise((resolve) => data.write(chunk, resolve))
      // A write that was pending when its pipe was destroyed reports no error.
      if (!data.writable) return
      waitsForRestic = false
    }
    done.write('\n')
  } finally {
    waitsForRestic = true
    for (const pipe of [data, done]) pipe.end()
  }
}
