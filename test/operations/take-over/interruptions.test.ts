// A take-over meets a fault at each of its writes to the engine in turn.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { type ComposeSite, createComposeSite, failing, NETWORK } from './compose-site.ts'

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

const killAtDeploy = { killsAt: (call: string) => call === 'deploy' }
const killWhenReady = { killsAt: (call: string) => call.startsWith('remove shop') }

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

test('after a kill no container of Compose runs or would start at a reboot', async (t) => {
  const site = await createComposeSite(t)
  await site.takeOver(killWhenReady)
  const aside = (await site.snapshot()).containers.filter(({ Name }) => /_compose_/.test(Name))
  assert.deepEqual(
    aside.map(({ status, restart }) => `${status} ${restart}`),
    ['exited no', 'exited no'],
  )
})

test('after a prune, a take-over that fails leaves the replicas on the data', async (t) => {
  const site = await createComposeSite(t)
  await site.takeOver(killAtDeploy)
  await site.prune()
  const { output } = await site.takeOver(failing())
  assert.match(output, /could not give shop back: its container shop-db-1 has been removed/)
  assert.equal((await site.observe('shop-db-1')).status, 'running')
  assert.equal(site.volumeAt('shop-db-1', '/data'), site.data)
})

test('a journal that does not start stays for the next command, if nothing else knows the volumes', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  await site.takeOver(killAtDeploy)
  await site.prune()
  const { error } = await site.takeOver({
    onWrite: (call) => /^start serfnode-take/.test(call) && Promise.reject(new Error('no memory')),
  })
  assert.equal(error?.message, 'no memory')
  assert.equal(site.journals().length, 1)
  await site.prune()
  await site.takeOver()
  await site.assertTakenOver(before)
})

test('of two journals the later one counts, and both are removed', async (t) => {
  const site = await createComposeSite(t)
  await site.takeOver(killAtDeploy)
  await site.compose('shop/web/2')
  await site.takeOver(killAtDeploy)
  assert.equal(site.journals().length, 2)
  await site.takeOver(failing())
  assert.equal((await site.observe('shop-web-2')).status, 'running')
  assert.deepEqual(site.journals(), [])
})

test('a journal that has stopped is removed too', async (t) => {
  const site = await createComposeSite(t)
  await site.takeOver({ onStarted: () => site.docker.stopContainer(site.journals()[0]!) })
  assert.deepEqual(site.journals(), [])
})

test('a container that Compose has recreated after a kill replaces the one in the journal', async (t) => {
  const site = await createComposeSite(t)
  const { Id } = await site.docker.inspectContainer('shop-web-1')
  await site.takeOver(killAtDeploy)
  await site.docker.removeContainer(Id)
  await site.compose('shop/web/1')
  const { output } = await site.takeOver(failing())
  assert.match(output, /has shop as before/)
})

const addJournal = (site: ComposeSite, project: string) =>
  site.run(`journal-of-${project}`, {
    [PROJECT_LABEL]: project,
    [LABEL.helper]: 'take-over',
    [LABEL.journal]: '{"version":2}',
  })

test('the journal of another project is neither read nor removed', async (t) => {
  const site = await createComposeSite(t)
  await addJournal(site, 'shop2')
  const before = await site.snapshot()
  await site.takeOver()
  await site.assertTakenOver(before)
})

test('a journal that cannot be read changes nothing', async (t) => {
  const site = await createComposeSite(t)
  await addJournal(site, 'shop')
  const { error, calls } = await site.takeOver()
  assert.deepEqual([error?.message, calls], ['cannot read the journal journal-of-shop', []])
})

test('a repeated take-over remembers each network of Compose as it was first', async (t) => {
  const site = await createComposeSite(t)
  const { networks } = await site.snapshot()
  await site.takeOver(killWhenReady)
  await site.docker.createNetwork('shop_back')
  await site.docker.connectNetwork('shop_back', await site.compose('shop/web/2'))
  const { output } = await site.takeOver({
    onStarted: () => {
      site.networks.delete('shop_back')
      throw new Error('unhealthy')
    },
  })
  assert.match(output, /has shop as before/)
  assert.deepEqual((await site.snapshot()).networks[NETWORK], networks[NETWORK])
  assert.ok(site.networks.has('shop_back'))
})
