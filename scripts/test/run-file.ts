import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { ROOT } from '../setup/paths.ts'
import { inSources } from './in-sources.ts'

export type Failure = { title: string; detail: string }
export type FileResult = {
  file: string
  passed: number
  skipped: string[]
  failures: Failure[]
  /** What the file printed; of use when something failed. */
  output: string
  ms: number
  /** Of these, how long it only waited for conditions. */
  waitedMs: number
}

/** A line of the reporter. */
type Reported = {
  type: 'test:start' | 'test:pass' | 'test:fail'
  name: string
  nesting: number
  kind?: string
  isSkipped: boolean
  failure?: { kind: string; detail: string }
}

const REPORTER = join(ROOT, 'scripts/test/reporter.mjs')
/** Other test files keep all cores busy, so garbage is collected less often, and without helper threads. */
const NODE_FLAGS = ['--min-semi-space-size=16', '--single-threaded-gc']
const KILL_AFTER_MS = 5_000

/** What test/support/eventually.ts prints at the end of a file. */
const WAITED = /^waited (\d+) ms for conditions\n/m

/**
 * Adds what the reporter says to the result, with the names of the suites around each test. `began` gets
 * the title of each test that begins.
 */
const gather = (result: FileResult, began: (title: string) => void): ((line: string) => void) => {
  const around: string[] = []
  return (line) => {
    const { type, name, nesting, kind, isSkipped, failure }: Reported = JSON.parse(line)
    const title = [...around.slice(0, nesting), name].join(' > ')
    if (type === 'test:start') {
      around[nesting] = name
      began(title)
    } else if (failure?.kind === 'subtestsFailed') return
    else if (failure) result.failures.push({ title, detail: inSources(failure.detail) })
    else if (isSkipped) result.skipped.push(title)
    else if (kind !== 'suite') result.passed += 1
  }
}

/** What went wrong outside of any test. */
const failureOf = (result: FileResult, ended: string | undefined): Failure | undefined => {
  const { file: title, failures, passed, skipped } = result
  if (failures.length > 0) return undefined
  if (ended !== undefined) return { title, detail: `the file ${ended}` }
  if (passed + skipped.length > 0) return undefined
  return { title, detail: 'there is no test in this file' }
}

/** Runs a test file in a process of its own and gathers what became of its tests. */
export const runTestFile = async (
  { file, program }: { file: string; program: string },
  { timeoutMs, signal, isOffline }: { timeoutMs: number; signal: AbortSignal; isOffline?: boolean },
): Promise<FileResult> => {
  const started = performance.now()
  const result = { file, passed: 0, skipped: [], failures: [], output: '', ms: 0, waitedMs: 0 }
  const reporter = [`--test-reporter=${REPORTER}`, '--test-reporter-destination=stdout']
  // Set where a test of the runner runs this; node:test would then report in another way.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env
  // Node reads these certificates at each start, which takes longer than most test files.
  if (isOffline) delete env['NODE_EXTRA_CA_CERTS']
  const child = spawn(process.execPath, [...NODE_FLAGS, ...reporter, program], {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
  const ended = endOf(child, { timeoutMs, signal })
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => {
      result.output += text
    })
  }
  let last = 'any test'
  const began = (title: string) => {
    last = title
  }
  createInterface({ input: child.stdio[3] as Readable }).on('line', gather(result, began))
  const how = await ended
  result.waitedMs = Number(WAITED.exec(result.output)?.[1] ?? 0)
  result.output = inSources(result.output.replace(WAITED, ''))
  const failure = failureOf(result, how && `${how}; the last to begin was: ${last}`)
  result.ms = performance.now() - started
  return failure ? { ...result, failures: [failure] } : result
}

/** Waits for the end of the process; undefined when it was a good one. */
const endOf = (
  child: ReturnType<typeof spawn>,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<string | undefined> =>
  new Promise((resolve, reject) => {
    let why: string | undefined
    // Asked to end, node:test runs the hooks that clean up.
    const end = (reason: string) => {
      why ??= reason
      child.kill('SIGTERM')
      setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref()
    }
    const timer = setTimeout(() => end(`did not end within ${timeoutMs / 1000} s`), timeoutMs)
    const abort = () => end('was interrupted')
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    child.once('error', reject)
    child.once('close', (code, killer) => {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
      resolve(why ?? (code === 0 ? undefined : `ended with ${killer ?? `exit code ${code}`}`))
    })
  })
