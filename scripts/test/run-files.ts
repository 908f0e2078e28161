import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { ROOT } from '../setup/paths.ts'
import { END_OF_FILE, type FileResult, gatherResults } from './results.ts'

const REPORTER = join(ROOT, 'scripts/test/reporter.mjs')
const IN_TURN = join(ROOT, 'scripts/test/run-in-sequence.mjs')
/**
 * Other test files keep all cores busy, so garbage is collected without helper threads. Most other flags of
 * V8 make Node compile its own modules again at each start.
 */
const NODE_FLAGS = ['--single-threaded-gc']
const KILL_AFTER_MS = 5_000

/** Runs test files in one process, one after another, and gathers what became of their tests. */
export const runTestFiles = async (
  files: readonly { file: string; program: string }[],
  { timeoutMs, signal, isOffline }: { timeoutMs: number; signal: AbortSignal; isOffline?: boolean },
): Promise<FileResult[]> => {
  const results = gatherResults(files.map(({ file }) => file))
  const reporter = [`--test-reporter=${REPORTER}`, '--test-reporter-destination=stdout']
  // Set where a test of the runner runs this; node:test would then report in another way.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env
  // Node reads these certificates at each start, which takes longer than most test files.
  if (isOffline) delete env['NODE_EXTRA_CA_CERTS']
  const programs = files.map(({ program }) => program)
  const args = files.length > 1 ? [IN_TURN, END_OF_FILE, ...programs] : programs
  const child = spawn(process.execPath, [...NODE_FLAGS, ...reporter, ...args], {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
  const ended = endOf(child, { timeoutMs, signal })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => {
      output += text
    })
  }
  createInterface({ input: child.stdio[3] as Readable }).on('line', results.take)
  const badEnd = await ended
  return results.end(output, badEnd)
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
