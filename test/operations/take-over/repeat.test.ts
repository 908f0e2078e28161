import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { type ComposeSite, createComposeSite, failing, NETWORK } from './compose-site.ts'

const killAtDeploy = { killsAt: (call: string) => call === 'deploy' }
const killWhenReady = { killsAt: (call: string) => call.startsWith('remove shop') }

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
  await site.takeOver({
    onStarted: () => site.docker.stopContainer(site.journals()[0]!, { timeoutS: 1 }),
  })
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
