import { isDeepStrictEqual } from 'node:util'
import { bundleMutants } from './bundle-mutants.ts'
import type { Mutant } from './find-mutants.ts'
import {
  type Harness,
  type HarnessEvent,
  type HarnessPlace,
  openHarness,
  runTests,
  type TestSelection,
  type TestStep,
} from './run-tests.ts'

/** `unreached`: it would have changed nothing in any test. */
export type Verdict = 'killed' | 'survived' | 'unreached'

export type Judge = {
  /** Tries a mutant, by its index. */
  judge(mutant: number): Promise<Verdict>
  close(): Promise<void>
}

const BASELINE_TIMEOUT_MS = 120_000
const TIMEOUT_FACTOR = 3
const TIMEOUT_SLACK_MS = 2_000

/** Runs the tests without a mutant, to learn which of them reach each. */
export const prepareJudge = async (
  mutants: Mutant[],
  tests: string[],
  place: HarnessPlace,
  warn: (text: string) => void,
): Promise<Judge> => {
  const steps = await runBaseline(await bundleMutants(mutants, { ...place, tests }), place, warn)
  await shrinkBundle(mutants, steps, place)
  const durationMs = ({ program, names }: TestSelection): number =>
    steps
      .filter((step) => step.program === program && (!names || names.includes(step.name ?? '')))
      .reduce((sum, { ms = 0 }) => sum + ms, 0)
  const timeoutMs = ({ program, name = '' }: TestStep): number =>
    TIMEOUT_SLACK_MS + TIMEOUT_FACTOR * durationMs({ program, names: [name] })
  const findFailure = async (selections: TestSelection[], mutant?: number) =>
    (await runTests({ selections, mutant, bail: true, timeoutMs }, place)).stoppedAt

  // A test may fail only because it needs an earlier one that was not selected.
  const controls = new Map<string, boolean>()
  const passesUnmutated = async (selection: TestSelection): Promise<boolean> => {
    const key = JSON.stringify(selection)
    if (!controls.has(key)) controls.set(key, !(await findFailure([selection])))
    return controls.get(key)!
  }

  const isKilled = async (selections: TestSelection[], mutant: number): Promise<boolean> => {
    const failure = selections.length > 0 && (await findFailure(selections, mutant))
    if (!failure) return false
    const { program, name } = failure
    const index = selections.findIndex((selection) => selection.program === program)
    const { names } = selections[index]!
    if (await passesUnmutated({ program, names: names && name ? [name] : names })) return true
    return isKilled([...(names ? [{ program }] : []), ...selections.slice(index + 1)], mutant)
  }

  // Starting a process costs more than most tests, so mutants share one while that is safe.
  let shared: Harness | undefined
  let lastKiller: TestSelection | undefined
  const unrepeatable = new Set<string>()
  const close = async (): Promise<void> => {
    await shared?.close()
    shared = undefined
  }

  /** One by one, the quickest first. Neighbouring mutants often have the same killer, so that leads. */
  const orderTests = (selections: TestSelection[]): TestSelection[] => {
    const rank = (each: TestSelection): number =>
      isDeepStrictEqual(each, lastKiller) ? -1 : durationMs(each)
    return selections
      .flatMap(({ program, names = [] }) => names.map((name) => ({ program, names: [name] })))
      .map((each) => ({ each, rank: rank(each) }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ each }) => each)
  }

  /** Undefined if the process may have been spoilt, by this mutant or by an earlier one. */
  const isKilledInShared = async (selections: TestSelection[], mutant: number) => {
    if (shared?.hasEnded()) await close()
    shared ??= openHarness(place)
    const job = { selections: orderTests(selections), mutant, bail: true, timeoutMs }
    const { stoppedAt } = await shared.run(job)
    if (!stoppedAt) return false
    const { program, name } = stoppedAt
    if (name && !shared.hasEnded()) {
      const control = { program, names: [name] }
      const again = await shared.run({ selections: [control], bail: true, timeoutMs })
      lastKiller = control
      if (!again.stoppedAt) return true
      unrepeatable.add(`${program} ${name}`)
    }
    await close()
    return undefined
  }

  const isRepeatable = ({ program, names }: TestSelection): boolean =>
    names?.every((name) => !unrepeatable.has(`${program} ${name}`)) ?? false

  const judge = async (mutant: number): Promise<Verdict> => {
    const selections = selectTests(findReachingSteps(steps, mutants, mutant))
    if (selections.length === 0) return 'unreached'
    selections.sort((a, b) => durationMs(a) - durationMs(b))
    const quick = mutants[mutant]!.isAtLoad ? [] : selections.filter(isRepeatable)
    const result = quick.length > 0 && (await isKilledInShared(quick, mutant))
    const rest = result === undefined ? selections : selections.filter((s) => !quick.includes(s))
    return result || (await isKilled(rest, mutant)) ? 'killed' : 'survived'
  }
  return { judge, close }
}

/** A process starts sooner if the script has only the files that reach a mutant. */
const shrinkBundle = async (mutants: Mutant[], steps: HarnessEvent[], place: HarnessPlace) => {
  const reaching = steps.filter(({ reached }) => reached.length > 0)
  const tests = [...new Set(reaching.map(({ program }) => program))]
  if (tests.length === 0) return
  await bundleMutants(mutants, { ...place, tests })
  // Loading the files without running a test writes the code cache.
  const selections = tests.map((program) => ({ program, names: [] }))
  const timeoutMs = () => BASELINE_TIMEOUT_MS
  await runTests({ selections, bail: false, writesCache: true, timeoutMs }, place)
}

/** Only the first test to load a module evaluates its constants, but all that use it depend on them. */
const findReachingSteps = (steps: HarnessEvent[], mutants: Mutant[], index: number) => {
  const { path, isAtLoad } = mutants[index]!
  const counts = (other: number) => (isAtLoad ? mutants[other]!.path === path : other === index)
  return steps.filter(({ reached }) => reached.some(counts))
}

/** A mutant that is reached outside a test, as in a fixture, selects the whole file. */
const selectTests = (steps: TestStep[]): TestSelection[] =>
  [...new Set(steps.map(({ program }) => program))].map((program) => {
    const names = steps.filter((step) => step.program === program).map(({ name }) => name)
    return names.every((name) => name !== undefined) ? { program, names } : { program }
  })

/** Returns the steps that pass, with their durations and the mutants that they reach. */
const runBaseline = async (
  programs: string[],
  place: HarnessPlace,
  warn: (text: string) => void,
): Promise<HarnessEvent[]> => {
  if (programs.length === 0) return []
  const selections = programs.map((program) => ({ program }))
  const job = { selections, bail: false, timeoutMs: () => BASELINE_TIMEOUT_MS }
  const { events, stoppedAt } = await runTests(job, place)
  const failed: TestStep[] = events.filter(({ type }) => type === 'fail')
  if (stoppedAt) failed.push(stoppedAt)
  for (const { program, name = 'outside its tests', error = 'it crashes or hangs' } of failed) {
    warn(`left out, because it fails without a mutant: ${program}: ${name}: ${error}`)
  }
  const passed = events.filter(
    ({ type, program, name }) =>
      type === 'step' && !failed.some((step) => step.program === program && step.name === name),
  )
  const rest = stoppedAt ? programs.slice(programs.indexOf(stoppedAt.program) + 1) : []
  return [...passed, ...(await runBaseline(rest, place, warn))]
}
