import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pause } from '../../../../src/lib/time.ts'
import { enterHostArgs } from '../../lab/engine.ts'
import type { LabHost } from '../../lab/host.ts'
import { hostEnv } from '../../lab/programs.ts'
import { SITE } from '../app/compose-file.ts'

const WRITER = join(import.meta.dirname, '../app/writer.mjs')
const RESTART_MS = 500

/** A request to write a row, from a client on `host`. Without `error` it was acknowledged. */
export type Write = {
  host: string
  row: string
  at: number
  end: number
  isHttps?: boolean
  error?: string
}

/** Keeps a client running on the host whenever that is on, until the signal aborts. */
export const recordWrites = async (
  host: LabHost,
  writes: Write[],
  signal: AbortSignal,
): Promise<void> => {
  for (; !signal.aborted; await pause(RESTART_MS, signal)) {
    const pid = await host.pid().catch(() => undefined) // the host is off
    if (pid === undefined || signal.aborted) continue
    const writer = spawn('nsenter', [...enterHostArgs(pid), process.execPath, WRITER, SITE], {
      env: hostEnv(),
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    const stop = () => writer.stdin.destroy()
    signal.addEventListener('abort', stop)
    for await (const line of createInterface(writer.stdout)) {
      writes.push({ host: host.name, ...JSON.parse(line) })
    }
    signal.removeEventListener('abort', stop)
  }
}
