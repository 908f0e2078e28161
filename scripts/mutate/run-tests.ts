import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'

/** A test, or without `name` the code of a file outside its tests. */
export type TestStep = { program: string; name?: string; error?: string }

/** The named tests of a file, or all. */
export type TestSelection = { program: string; names?: string[] }

export type HarnessEvent = TestStep & {
  type: 'start' | 'step' | 'fail'
  /** The mutants that would have changed a value. */
  reached: number[]
  ms?: number
}

/** `budgetS`: the processor time after which a mutant has survived. */
export type HarnessPlace = { root: string; budgetS?: number; signal: AbortSignal }

type HarnessJob = {
  selections: TestSelection[]
  mutant?: number
  /** Stops at the first failure. */
  bail: boolean
  timeoutMs(step: TestStep): number
}

const HARNESS = join(import.meta.dirname, 'harness.mjs')
const POLL_MS = 200

/** Runs tests in a new process. `stoppedAt` is where it failed, crashed or hung. */
export const runTests = async (
  job: HarnessJob,
  { root, budgetS, signal }: HarnessPlace,
): Promise<{ events: HarnessEvent[]; stoppedAt?: TestStep }> => {
  // A test that is ended early does not clean up, so it gets a folder and a process group.
  const folder = mkdtempSync(join(tmpdir(), 'm'))
  const child = spawn(process.execPath, ['--max-old-space-size=1024', HARNESS], {
    cwd: root,
    env: { PATH: process.env['PATH'], HOME: folder, TMPDIR: folder },
    stdio: ['pipe', 'ignore', 'ignore', 'pipe'],
    detached: true,
  })
  const pid = child.pid!
  const events: HarnessEvent[] = []
  const currentStep = (): TestStep => events.at(-1) ?? job.selections[0]!
  let sinceMs = ownClockMs(pid)
  child.stdin!.end(JSON.stringify({ ...job, budgetS }))
  createInterface(child.stdio[3] as Readable).on('line', (line) => {
    events.push(JSON.parse(line))
    sinceMs = ownClockMs(pid)
  })
  const watchdog = setInterval(() => {
    if (signal.aborted || ownClockMs(pid) - sinceMs > job.timeoutMs(currentStep())) killGroup(pid)
  }, POLL_MS)
  child.on('exit', () => killGroup(pid))
  const [code] = await once(child, 'close').finally(() => clearInterval(watchdog))
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  signal.throwIfAborted()
  if (events[0]?.type === 'fail') throw new Error(`load the compiled tests: ${events[0].error}`)
  return code === 0 ? { events } : { events, stoppedAt: currentStep() }
}

/** A clock that stands still while the process waits for a processor, so load causes no timeout. */
const ownClockMs = (pid: number): number => {
  try {
    const [, waitedNs] = readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')
    return performance.now() - Number(waitedNs) / 1e6
  } catch {
    // The process has exited.
    return performance.now()
  }
}

const killGroup = (pid: number): void => {
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // No process of the group is left.
  }
}
