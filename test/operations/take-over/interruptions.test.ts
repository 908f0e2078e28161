// A take-over meets a fault at each of its writes to the engine in turn.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { type ComposeSite, createComposeSite, failing } from './compose-site.ts'

type Snapshot = Awaited<ReturnType<ComposeSite['snapshot']>>
type Step = { site: ComposeSite; before: Snapshot; isDue(): boolean }

/** Calls `check` on a new site for each of the calls. `isDue` counts them, and is true at that one. */
const atEach = async (t: TestContext, calls: string[], check: (step: Step) => Promise<void>) => {
  assert.notDeepEqual(calls, [])
  for (const [index, call] of calls.entries()) {
    const site = await createComposeSite(t)
    let count = 0
    await check({ site, before: await site.snapshot(), isDue: () => count++ === index }).catch(
      (cause: Error) => assert.fail(`at ${call}: ${cause.message}`),
    )
  }
}

const listCalls = async (t: TestContext, run = {}) =>
  (await (await createComposeSite(t)).takeOver(run)).calls

const untilDeployed = (calls: string[]) => calls.slice(0, calls.indexOf('deploy') + 1)

test('Ctrl-C at any step gives the project back', async (t) => {
  await atEach(t, untilDeployed(await listCalls(t)), async ({ site, before, isDue }) => {
    const { error } = await site.takeOver({ onWrite: (_, ctrlC) => isDue() && ctrlC() })
    assert.notEqual(error, undefined)
    await site.assertGivenBack(before)
  })
})

test('a failure of the engine at any step gives the project back', async (t) => {
  await atEach(t, untilDeployed(await listCalls(t)), async ({ site, before, isDue }) => {
    const { error } = await site.takeOver({
      onWrite: () => isDue() && Promise.reject(new DockerError('server', 'disk full')),
    })
    assert.notEqual(error, undefined)
    await site.assertGivenBack(before)
  })
})

test('a take-over that is killed at any step is finished by the next, also after a prune', async (t) => {
  for (const prunes of [false, true]) {
    await atEach(t, await listCalls(t), async ({ site, before, isDue }) => {
      assert.ok((await site.takeOver({ killsAt: isDue })).isKilled)
      if (prunes) await site.prune()
      assert.equal((await site.takeOver()).error, undefined)
      await site.assertTakenOver(before)
    })
  }
})

test('after a kill at any step, a take-over that fails restores the state from before the first', async (t) => {
  await atEach(t, await listCalls(t, failing()), async ({ site, before, isDue }) => {
    assert.ok((await site.takeOver({ ...failing(), killsAt: isDue })).isKilled)
    await site.takeOver(failing())
    await site.assertGivenBack(before)
  })
})
