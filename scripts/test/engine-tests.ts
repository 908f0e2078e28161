import { describeError } from '../../src/lib/errors.ts'
import { ensureChromium } from '../setup/chromium.ts'
import { createSteps } from '../setup/steps.ts'
import type { Compiled } from './compile.ts'
import { inOrder, runsAlone, sharedBy } from './order.ts'
import { kindOf, makeImages } from './provision.ts'
import type { FileResult } from './results.ts'
import { runTestFiles } from './run-files.ts'
import { type Job, runAll } from './run-jobs.ts'
import { type Engine, setUp, tearDown } from './set-up.ts'

const TIMEOUT_MS = 20 * 60_000

/**
 * Files at a time, each with containers of its own labels and names. With more of them than this the
 * processor is always busy, and all of it takes as long, with every wait in it longer.
 */
const PLACES = 3

/**
 * Runs the files that need a real serf or a real engine, with the set-up that they need. They begin
 * when `after` has ended.
 */
export const runStories = async (
  files: readonly string[],
  { compiled, after, signal }: { compiled: Compiled; after: Promise<void>; signal: AbortSignal },
): Promise<FileResult[]> => {
  const steps = createSteps()
  let engine: Engine | undefined
  try {
    const images = await setUp(steps, signal, (made) => {
      engine = made
    })
    if (files.some((file) => compiled.importsOf(file).has('test/support/browser.ts')))
      await ensureChromium(steps, signal)
    const kinds = new Map(files.map((file) => [file, kindOf(file, compiled.importsOf(file))]))
    const made = makeImages(new Set(kinds.values()), images, signal)
    // A story without its image says itself what it lacks; why it is not there comes at the end.
    const settled = new Map([...made].map(([kind, image]) => [kind, image.catch(() => {})]))
    await after
    const jobOf = (file: string): Job => {
      const kind = kinds.get(file)
      return {
        // Not beside itself either, when it is run more than once: its names are the same.
        shares: sharedBy(file) ?? file,
        needs: kind && settled.get(kind),
        run: () => {
          const program = compiled.programOf(file)
          return runTestFiles([{ file, program }], { timeoutMs: TIMEOUT_MS, signal })
        },
      }
    }
    const others = inOrder(files.filter((file) => !runsAlone(file))).map(jobOf)
    const results = await runAll(others, { places: PLACES, signal })
    const alone = files.filter(runsAlone).map(jobOf)
    results.push(...(await runAll(alone, { places: 1, signal })))
    await Promise.all(made.values())
    return results
  } finally {
    // A machine that cannot be tidied does not hide what the tests said.
    const complain = (error: unknown) => console.error(`tidying up: ${describeError(error)}`)
    if (engine) await tearDown(engine, steps).catch(complain)
  }
}
