import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { ROOT } from '../setup/paths.ts'
import { collectResults, END_OF_FILE, type FileResult } from './results.ts'

const REPORTER = join(ROOT, 'scripts/test/reporter.mjs')
const RUN_IN_SEQUENCE = join(ROOT, 'scripts/test/run-in-sequence.mjs')
/**
 * Other test files keep all cores busy, so collect garbage without helper threads. Most other V8 flags
 * make Node recompile its own modules at each start.
 */
const NODE_FLAGS = ['--single-threaded-gc']
const KILL_AFTER_MS = 5_000

/** Runs test files in sequence in one process and returns their results. */
export const runTestFiles = async (
  files: readonly { file: string; program: string }[],
  { timeoutMs, signal, isOffline }: { timeoutMs: number; signal: AbortSignal; isOffline?: boolean },
): Promise<FileResult[]> => {
  const results = collectResults(files.map(({ file }) => file))
  const reporter = [`--test-reporter=${REPORTER}`, '--test-reporter-destination=stdout']
  // Set when a test of the runner calls this. It would make node:test report in another format.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env
  // Node reads these certificates at each start, which takes longer than most test files do.
  if (isOffline) delete env['NODE_EXTRA_CA_CERTS']
  const programs = files.map(({ program }) => program)
  const args = files.length > 1 ? [RUN_IN_SEQUENCE, END_OF_FILE, ...programs] : programs
  const child = spawn(process.execPath, [...NODE_FLAGS, ...reporter, ...args], {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  })
  const ended = waitForExit(child, { timeoutMs, signal })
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

/** Resolves when the process has exited: to undefined on success, else to a description. */
const waitForExit = (
  child: ReturnType<typeof spawn>,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<string | undefined> =>
  new Promise((resolve, reject) => {
    let stopReason: string | undefined
    // On SIGTERM node:test runs the cleanup hooks.
    const stop = (reason: string) => {
      stopReason ??= reason
      child.kill('SIGTERM')
      setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS).unref()
    }
    const timer = setTimeout(() => stop(`did not finish within ${timeoutMs / 1000} s`), timeoutMs)
    const abort = () => stop('was interrupted')
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    child.once('error', reject)
    child.once('close', (code, killSignal) => {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
      resolve(
        stopReason ?? (code === 0 ? undefined : `ended with ${killSignal ?? `exit code ${code}`}`),
      )
    })
  })
