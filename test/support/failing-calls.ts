// Runs an operation against fakes: once well, and then once for each of its calls failing.
import assert from 'node:assert/strict'

export type Call = { name: string; args: readonly unknown[]; hasFailed: boolean }

/** Wraps an object of async functions. All fakes of one run share one list of calls. */
export type Watch = <Fake extends object>(fake: Fake) => Fake

/** Makes new fakes for one run. What it returns beside `run`, such as their state, is in the result. */
export type Prepare<Scene> = (watch: Watch) => Scene & { run: () => Promise<unknown> }

/** `nth` counts from 1. With `takesEffect` the fake does its work, and only the answer is lost. */
export type Fault = { nth: number; takesEffect?: boolean }

export type Run<Scene> = Scene & {
  /** In the order in which they began. */
  calls: Call[]
  /** What the operation threw. */
  error: unknown
}

export const PLANTED_FAILURE = 'the planted failure'

/** One run, which fails the call that `fault` names, if any. */
export const runWatched = async <Scene>(
  prepare: Prepare<Scene>,
  fault?: Fault,
): Promise<Run<Scene>> => {
  const calls: Call[] = []
  const watchCall =
    (name: string, act: (...args: unknown[]) => unknown) =>
    async (...args: unknown[]) => {
      const call = { name, args, hasFailed: true }
      const isPlanted = calls.push(call) === fault?.nth
      const answer = isPlanted && !fault.takesEffect ? undefined : await act(...args)
      if (isPlanted) throw new Error(PLANTED_FAILURE)
      call.hasFailed = false
      return answer
    }
  const watch: Watch = (fake) => {
    const members = Object.entries(fake).map(([name, member]) => [
      name,
      typeof member === 'function' ? watchCall(name, member.bind(fake)) : member,
    ])
    return Object.fromEntries(members)
  }
  const scene = prepare(watch)
  const error = await scene.run().then(
    () => undefined,
    (thrown: unknown) => thrown,
  )
  return { ...scene, calls, error }
}

/**
 * Checks `alwaysHolds` after a good run, and after two more for each call: one in which it is
 * refused, and one in which its answer is lost. Resolves to the good run.
 */
export const failEachCall = async <Scene>(
  prepare: Prepare<Scene>,
  alwaysHolds: (run: Run<Scene>) => void | Promise<void>,
): Promise<Run<Scene>> => {
  const check = async (run: Run<Scene>, title: string): Promise<void> => {
    try {
      await alwaysHolds(run)
    } catch (cause) {
      const names = run.calls.map(({ name, hasFailed }) => (hasFailed ? `${name} (failed)` : name))
      throw new Error(`${title}: ${names.join(', ')}`, { cause })
    }
  }
  const good = await runWatched(prepare)
  assert.ifError(good.error)
  assert.notEqual(good.calls.length, 0, 'the operation called no watched fake')
  await check(good, 'in a good run')
  for (let nth = 1; nth <= good.calls.length; nth++)
    for (const takesEffect of [false, true]) {
      const title = `when call ${nth} ${takesEffect ? 'loses its answer' : 'is refused'}`
      await check(await runWatched(prepare, { nth, takesEffect }), title)
    }
  return good
}
