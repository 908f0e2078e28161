import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'

/** A test, or without `name` the code of a file outside its tests. */
export type TestStep = { program: string; name?: string; error?: string }

/** The named tests of a file, or all. */
export type TestSelection = { program: string; names?: string[] }

export type HarnessEvent = TestStep & {
  type: 'start' | 'step' | 'fail' | 'done'
  /** The mutants that would have changed a value. */
  reached: number[]
  ms?: number
}

/** `budgetS`: the processor time after which a mutant has survived. */
export type HarnessPlace = { root: string; budgetS?: number; signal: AbortSignal }

export type HarnessJob = {
  selections: TestSelection[]
  mutant?: number
  /** Stops at the first failure. */
  bail: boolean
  writesCache?: boolean
  timeoutMs(step: TestStep): number
}

const HARNESS = fileURLToPath(new URL('harness.mjs', import.meta.url))
const POLL_MS = 200

/** `stoppedAt` is where a job crashed or hung, or with `bail` failed. */
export type HarnessResult = { events: HarnessEvent[]; stoppedAt?: TestStep }

/** A test process, which runs one job after another. */
export type Harness = {
  run(job: HarnessJob): Promise<HarnessResult>
  hasEnded(): boolean
  close(): Promise<void>
}

/** Runs one job in a new process. */
export const runTests = (job: HarnessJob, place: HarnessPlace): Promise<HarnessResult> => {
  const harness = openHarness(place)
  return harness.run(job).finally(harness.close)
}

export const openHarness = ({ root, budgetS, signal }: HarnessPlace): Harness => {
  // A test that is ended early does not clean up, so it gets a folder and a process group.
  const folder = mkdtempSync(join(tmpdir(), 'm'))
  const child = spawn(process.execPath, ['--max-old-space-size=1024', HARNESS], {
    cwd: root,
    env: { PATH: process.env['PATH'], HOME: folder, TMPDIR: folder },
    stdio: ['pipe', 'ignore', 'ignore', 'pipe'],
    detached: true,
  })
  const pid = child.pid!
  let hasEnded = false
  child.on('exit', () => {
    hasEnded = true
    killGroup(pid)
  })
  // A process that has ended takes no job, and `closed` reports that.
  child.stdin!.on('error', () => {})
  const closed = once(child, 'close').then(([code]) => code as number | null)
  const lines = createInterface(child.stdio[3] as Readable)

  const run = async (job: HarnessJob): Promise<HarnessResult> => {
    const events: HarnessEvent[] = []
    const currentStep = (): TestStep => events.at(-1) ?? job.selections[0]!
    let sinceMs = ownClockMs(pid)
    const done = new Promise<0>((resolve) => {
      lines.removeAllListeners('line').on('line', (line) => {
        const event: HarnessEvent = JSON.parse(line)
        if (event.type === 'done') resolve(0)
        else events.push(event)
        sinceMs = ownClockMs(pid)
      })
    })
    child.stdin!.write(`${JSON.stringify({ ...job, budgetS })}\n`)
    const watchdog = setInterval(() => {
      if (signal.aborted || ownClockMs(pid) - sinceMs > job.timeoutMs(currentStep())) killGroup(pid)
    }, POLL_MS)
    const code = await Promise.race([done, closed]).finally(() => clearInterval(watchdog))
    signal.throwIfAborted()
    const failure = events.find(({ type }) => type === 'fail')
    if (failure && !failure.program) throw new Error(`load the compiled tests: ${failure.error}`)
    if (failure && job.bail) return { events, stoppedAt: failure }
    return code === 0 ? { events } : { events, stoppedAt: currentStep() }
  }

  const close = async (): Promise<void> => {
    if (!hasEnded) killGroup(pid)
    await closed
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
  }
  return { run, hasEnded: () => hasEnded, close }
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
