import { applySourceMaps } from './source-maps.ts'

export type TestFailure = {
  title: string
  detail: string
  /** It never ran to its end, for example because a hook of its suite failed. */
  isCancelled?: boolean
}
export type FileResult = {
  file: string
  passed: number
  skipped: string[]
  failures: TestFailure[]
  /** What the file's process printed. Shown only on failure. */
  output: string
  ms: number
  /** The part of `ms` that was spent waiting for conditions. */
  waitedMs: number
}

/** One line written by reporter.mjs. */
type ReporterEvent = {
  /** A test begins at `dequeue`. `start` arrives only with its result, in the order of the file. */
  type: 'test:dequeue' | 'test:start' | 'test:pass' | 'test:fail'
  name: string
  nesting: number
  kind?: string
  isSkipped: boolean
  skipReason?: string
  failure?: { kind: string; detail: string }
  /** Total of all files in the process so far. */
  waitedMs: number
}

/** The name of the empty test that follows each file when several share a process. */
export const END_OF_FILE = 'the end of a test file'

/** Collects the reporter's lines into one result for each file of a process. */
export const collectResults = (files: readonly string[]) => {
  const results = files.map(
    (file): FileResult => ({
      file,
      passed: 0,
      skipped: [],
      failures: [],
      output: '',
      ms: 0,
      waitedMs: 0,
    }),
  )
  const suites: string[] = []
  let current = 0
  let lastStarted: string[] = []
  let fileStart = { ms: performance.now(), waitedMs: 0 }

  const take = (line: string): void => {
    const { type, name, nesting, kind, isSkipped, skipReason, failure, waitedMs }: ReporterEvent =
      JSON.parse(line)
    const result = results[current]
    if (!result) return
    result.waitedMs = waitedMs - fileStart.waitedMs
    if (name === END_OF_FILE) {
      if (type !== 'test:pass' || current === results.length - 1) return
      result.ms = performance.now() - fileStart.ms
      fileStart = { ms: performance.now(), waitedMs }
      lastStarted = []
      current += 1
      return
    }
    const title = [...suites.slice(0, nesting), name].join(' > ')
    if (type === 'test:dequeue') lastStarted = [...lastStarted.slice(0, nesting), name]
    else if (type === 'test:start') suites[nesting] = name
    else if (failure?.kind === 'subtestsFailed') return
    else if (failure?.kind === 'cancelledByParent')
      result.failures.push({ title, detail: failure.detail, isCancelled: true })
    else if (failure) result.failures.push({ title, detail: applySourceMaps(failure.detail) })
    else if (isSkipped) result.skipped.push(skipReason ? `${title} (${skipReason})` : title)
    else if (kind !== 'suite') result.passed += 1
  }

  /** `badEnd`: how the process ended, unless it exited with 0. */
  const end = (output: string, badEnd: string | undefined): FileResult[] => {
    // A failed test in an earlier file already explains the exit code.
    const isExplained = results.some(({ failures }) => failures.length > 0)
    const findProcessFailure = (
      { passed, skipped }: FileResult,
      index: number,
    ): string | undefined => {
      if (index > current) return `not run: its process exited in ${files[current]}`
      const hasTests = passed + skipped.length > 0
      if (index === current && badEnd !== undefined && !(isExplained && hasTests))
        return `the file ${badEnd}; last test started: ${lastStarted.join(' > ') || 'none'}`
      return hasTests ? undefined : 'there is no test in this file'
    }
    const printed = applySourceMaps(output)
    return results.map((result, index) => {
      const detail = result.failures.length > 0 ? undefined : findProcessFailure(result, index)
      return {
        ...result,
        ...(index <= current && { output: printed }),
        ...(index === current && { ms: performance.now() - fileStart.ms }),
        ...(detail !== undefined && { failures: [{ title: result.file, detail }] }),
      }
    })
  }
  return { take, end }
}
