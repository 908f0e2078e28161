import { parseArgs } from 'node:util'
import { describeError } from '../src/lib/errors.ts'
import { stopSignal } from './setup/stop-signal.ts'
import { type Compiled, compileTests } from './test/compile.ts'
import { runStories } from './test/engine-tests.ts'
import { findTests } from './test/find-tests.ts'
import { lockTests } from './test/lock.ts'
import { longestOf, seconds, summaryOf } from './test/report.ts'
import type { FileResult } from './test/results.ts'
import { quickOf, runQuick } from './test/unit-tests.ts'

const USAGE = `npm test [-- [--repeat N] [PART-OF-A-PATH...]]`

type Wish = { parts: string[]; repeat: number }

const readWish = (): Wish => {
  const options = { repeat: { type: 'string', default: '1' } } as const
  const { values, positionals: parts } = parseArgs({ allowPositionals: true, options })
  const repeat = Number(values.repeat)
  if (!Number.isInteger(repeat) || repeat < 1) {
    throw new RangeError(`--repeat ${values.repeat}: it takes a number from 1 up; ${USAGE}`)
  }
  return { parts, repeat }
}

const signal = stopSignal()

const runBoth = async (
  { quick, stories }: { quick: string[]; stories: string[] },
  compiled: Compiled,
  wish: Wish,
): Promise<FileResult[]> => {
  const { repeat } = wish
  const times = (some: string[]) => Array.from({ length: repeat }, () => some).flat()
  const results: FileResult[] = []
  // Quick ones run while engine and images are made, and tell early of what is simply wrong.
  const checks = wish.parts.length === 0
  const quickDone = runQuick(quick, { compiled, checks, repeat, signal }).then((found) => {
    results.push(...found)
  })
  if (stories.length > 0) {
    results.push(...(await runStories(times(stories), { compiled, after: quickDone, signal })))
  }
  await quickDone
  return results
}

const main = async (): Promise<number> => {
  const started = performance.now()
  const wish = readWish()
  const files = await findTests(wish.parts)
  if (files.length === 0) throw new Error(`no test file has ${wish.parts.join(' or ')} in its path`)
  const compiled = await compileTests(files)
  const quick = quickOf(files, compiled)
  const stories = files.filter((file) => !quick.includes(file))
  let unlock = async () => {}
  try {
    if (stories.length > 0) unlock = await lockTests()
    const results = await runBoth({ quick, stories }, compiled, wish)
    console.log(longestOf(results))
    console.log(`all of it: ${seconds(performance.now() - started)}`)
    if (signal.aborted) console.log('interrupted: the rest was not run')
    console.log(summaryOf(results))
    const isGreen = results.every(({ failures }) => failures.length === 0)
    return isGreen && results.length > 0 && !signal.aborted ? 0 : 1
  } finally {
    compiled.remove()
    await unlock()
  }
}

main().then(
  (code) => {
    process.exitCode = code
  },
  (error: unknown) => {
    console.error(signal.aborted ? 'interrupted' : `\n${describeError(error)}`)
    process.exitCode = 1
  },
)
