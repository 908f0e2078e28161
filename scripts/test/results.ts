import { inSources } from './source-maps.ts'

export type Failure = { title: string; detail: string }
export type FileResult = {
  file: string
  passed: number
  skipped: string[]
  failures: Failure[]
  /** What the file's process printed; of use when something failed. */
  output: string
  ms: number
  /** Of these, how long it only waited for conditions. */
  waitedMs: number
}

/** A line of the reporter. */
type Reported = {
  /** A test begins at `dequeue`; `start` only comes with its result, in the order of the file. */
  type: 'test:dequeue' | 'test:start' | 'test:pass' | 'test:fail'
  name: string
  nesting: number
  kind?: string
  isSkipped: boolean
  failure?: { kind: string; detail: string }
  /** By all files of the process so far. */
  waitedMs: number
}

/** The name of the empty test that follows each file, where several share a process. */
export const END_OF_FILE = 'the end of a test file'

/** Makes the results of the files that a process runs in turn, from the lines of its reporter. */
export const gatherResults = (files: readonly string[]) => {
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
  const around: string[] = []
  let at = 0
  let begun: string[] = []
  let before = { ms: performance.now(), waitedMs: 0 }

  const take = (line: string): void => {
    const { type, name, nesting, kind, isSkipped, failure, waitedMs }: Reported = JSON.parse(line)
    const result = results[at]
    if (!result) return
    result.waitedMs = waitedMs - before.waitedMs
    if (name === END_OF_FILE) {
      if (type !== 'test:pass' || at === results.length - 1) return
      result.ms = performance.now() - before.ms
      before = { ms: performance.now(), waitedMs }
      begun = []
      at += 1
      return
    }
    const title = [...around.slice(0, nesting), name].join(' > ')
    if (type === 'test:dequeue') begun = [...begun.slice(0, nesting), name]
    else if (type === 'test:start') around[nesting] = name
    else if (failure?.kind === 'subtestsFailed') return
    else if (failure) result.failures.push({ title, detail: inSources(failure.detail) })
    else if (isSkipped) result.skipped.push(title)
    else if (kind !== 'suite') result.passed += 1
  }

  /** `badEnd`: how the process ended, unless it ended well. */
  const end = (output: string, badEnd: string | undefined): FileResult[] => {
    // A failed test of an earlier file is reason enough for the exit code.
    const isExplained = results.some(({ failures }) => failures.length > 0)
    const outsideOfTests = ({ passed, skipped }: FileResult, index: number): string | undefined => {
      if (index > at) return `it was not run: its process ended in ${files[at]}`
      const hasTests = passed + skipped.length > 0
      if (index === at && badEnd !== undefined && !(isExplained && hasTests))
        return `the file ${badEnd}; the last to begin was: ${begun.join(' > ') || 'none'}`
      return hasTests ? undefined : 'there is no test in this file'
    }
    const printed = inSources(output)
    return results.map((result, index) => {
      const detail = result.failures.length > 0 ? undefined : outsideOfTests(result, index)
      return {
        ...result,
        ...(index <= at && { output: printed }),
        ...(index === at && { ms: performance.now() - before.ms }),
        ...(detail !== undefined && { failures: [{ title: result.file, detail }] }),
      }
    })
  }
  return { take, end }
}
