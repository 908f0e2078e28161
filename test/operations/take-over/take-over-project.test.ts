import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { findLeftoverVolumes } from '../../../src/runtime/volumes/leftover-volumes.ts'
import { printing } from '../../runtime/stocked-engine.ts'
import { createComposeSite, specOf } from './compose-site.ts'

const PREVIEW = '/v1/projects/shop/preview'

/** Each reading of the clock is ten seconds later, so that a wait soon reaches its deadline. */
const hurryClock = (t: TestContext): void => {
  let now = performance.now()
  t.mock.method(performance, 'now', () => (now += 10_000))
}

test('the replicas get all volumes, and only the containers of the project go', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  const { result, output } = await site.takeOver()
  assert.equal(result, 'deployed')
  assert.match(output, /took over shop from Docker Compose\n$/)
  assert.doesNotMatch(output, /warning/)
  await site.assertTakenOver(before)
})

test('a quiet take-over prints nothing', async (t) => {
  const { result, output } = await (await createComposeSite(t)).takeOver({ hidesProgress: true })
  assert.deepEqual([result, output], ['deployed', ''])
})

test('a volume that no replica mounts is kept and named', async (t) => {
  const site = await createComposeSite(t)
  const Volumes = { '/data': {} }
  for (const key of ['shop/db/2', 'shop/old/1']) await site.compose(key, { Volumes })
  await site.compose('shop/tool/1', { Volumes, mounts: ['shop_tools:/tools'], isStopped: true })
  const volumes = site.volumes()
  const { output } = await site.takeOver()
  assert.deepEqual(
    volumes.filter((name) => !site.volumes().includes(name)),
    [],
  )
  assert.deepEqual(output.replace(/[0-9a-f]{64}/g, 'X').match(/volume .*/g), [
    'volume X of shop-db-2 is kept, but no replica mounts it; to use it: serfnode scale db=2',
    'volume X of shop-old-1 is kept, but no replica mounts it',
    'volume shop_tools of shop-tool-1 is kept, but no replica mounts it',
    'volume X of shop-tool-1 is kept, but no replica mounts it',
  ])
  const heirs = findLeftoverVolumes(await site.docker.listVolumes()).map(({ child }) => child)
  assert.deepEqual(heirs.sort(), ['blog/db/2', 'shop/db/2', 'shop/old/1', 'shop/tool/1'])
})

test('an unused anonymous volume is kept even if the journal does not hold it', async (t) => {
  const site = await createComposeSite(t)
  await site.compose('shop/tool/1', { Volumes: { '/data': {} }, isStopped: true })
  // A prune spares the volumes of other drivers, so the journal does not mount them.
  const volume = await site.docker.inspectVolume(site.volumeAt('shop-tool-1', '/data')!)
  volume.Driver = 'block-storage'
  assert.deepEqual(await site.removedBy(site.takeOver), ['shop-tool-1'])
})

test('the volume of a replica that has already ended is not called unused', async (t) => {
  const site = await createComposeSite(t)
  const { output } = await site.takeOver({
    onStarted: () => site.docker.stopContainer('shop-db-1', { timeoutS: 1 }),
  })
  assert.doesNotMatch(output, /is kept/)
})

test('a one-off container that has ended stays, with its volume', async (t) => {
  const site = await createComposeSite(t)
  await site.compose('shop/db', { Volumes: { '/data': {} }, isStopped: true })
  const removed = await site.removedBy(site.takeOver)
  assert.deepEqual([removed, site.volumeAt('shop-db-1', '/data')], [[], site.data])
})

test('dependents stop first, and nothing of Compose is removed before the replicas are ready', async (t) => {
  const { calls } = await (await createComposeSite(t)).takeOver()
  assert.deepEqual(
    calls.map((call) => call.replace(/[-_][0-9a-f]{6,12}$/, '')),
    [
      'create serfnode-take-over-shop',
      'start serfnode-take-over-shop',
      'removeVolume serfnode-host_shop-db-1_left',
      'createVolume serfnode-host_shop-db-1_left',
      'stop shop-web-1',
      'rename shop-web-1',
      'update shop-db-1',
      'stop shop-db-1',
      'rename shop-db-1',
      'deploy',
      'remove shop-db-1_compose',
      'remove shop-web-1_compose',
      'remove serfnode-take-over-shop',
    ],
  )
})

test('a container of Compose that somebody has started again does not outlast the take-over', async (t) => {
  const site = await createComposeSite(t)
  const { Id } = await site.docker.inspectContainer('shop-web-1')
  const { result } = await site.takeOver({
    onStarted: () => site.docker.restartContainer(Id, { timeoutS: 1 }),
  })
  assert.equal(result, 'deployed')
  await assert.rejects(site.docker.inspectContainer(Id), /no container/)
})

test('a container that is removed just before its stop does not fail the take-over', async (t) => {
  const site = await createComposeSite(t)
  const { result } = await site.takeOver({
    onWrite: (call) =>
      call === 'update shop-db-1' && site.docker.removeContainer('shop-db-1', { force: true }),
  })
  assert.deepEqual([result, site.volumeAt('shop-db-1', '/data')], ['deployed', site.data])
})

test('an engine that cannot turn off a restart policy fails the take-over', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  site.docker.updateContainer = () => Promise.reject(new DockerError('not-found', 'no such page'))
  const { error } = await site.takeOver()
  assert.match(String(error), /cannot turn off the restart policy/)
  await site.assertGivenBack(before)
})

test('a paused container is resumed, so that its pre_stop runs; one that fails only warns', async (t) => {
  const site = await createComposeSite(t)
  Object.assign((await site.extrasOf('shop-web-1')).State, { Paused: true, Status: 'paused' })
  for (const name of ['db', 'web'])
    site.specs[name] = {
      ...site.specs[name]!,
      hooks: { pre_stop: [{ command: [`flush-${name}`] }] },
    }
  const ran: string[] = []
  const { execStream } = site.docker
  site.docker.execStream = async (id, options) => {
    const [hook = ''] = options.cmd
    if (!hook.startsWith('flush')) return execStream(id, options)
    ran.push(`${hook} ${(await site.observe(id)).status}`)
    return { ...printing(), exitCode: async () => 1 } as never
  }
  const { result, output, calls } = await site.takeOver()
  assert.equal(result, 'deployed')
  assert.ok(calls.includes('unpause shop-web-1'))
  assert.deepEqual(ran, ['flush-web running', 'flush-db running'])
  assert.match(output, /warning: shop-db-1: .*pre_stop/)
})

test('a command that has waited for another take-over only deploys', async (t) => {
  const site = await createComposeSite(t)
  await site.takeOver()
  const before = await site.snapshot()
  const { error, calls } = await site.takeOver({ onStarted: () => assert.fail('unhealthy') })
  assert.match(String(error), /unhealthy/)
  assert.deepEqual([calls, await site.snapshot()], [['deploy'], before])
})

test('nothing stops if a service would not run', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  site.answers[PREVIEW] = { services: [{ name: 'db' }, { name: 'web', problem: 'no host fits' }] }
  const { error, calls } = await site.takeOver()
  assert.equal(error?.message, 'web would not run: no host fits')
  assert.doesNotMatch(calls.join('\n'), /^(stop|start|rename|update) shop/m)
  await site.assertGivenBack(before)
})

test('nothing stops if a replica would be placed away from its volumes', async (t) => {
  const site = await createComposeSite(t)
  const before = await site.snapshot()
  site.answers[PREVIEW] = { services: [], data_elsewhere: ['shop/db/1'] }
  hurryClock(t)
  const { error, calls } = await site.takeOver()
  assert.match(String(error), /successor of shop-db-1 is placed on another host/)
  assert.doesNotMatch(calls.join('\n'), /^stop/m)
  await site.assertGivenBack(before)
})

test('the placement is asked for again until the node has seen the markers', async (t) => {
  const site = await createComposeSite(t)
  const previews = [['shop/db/1'], []]
  site.answer(PREVIEW, () => ({ services: [], data_elsewhere: previews.shift() ?? assert.fail() }))
  assert.equal((await site.takeOver()).result, 'deployed')
})

test('a replica without data may run on another host', async (t) => {
  const site = await createComposeSite(t)
  site.placement['replicas'] = [
    { project: 'shop', service: 'db', number: 1, host: 'h1' },
    { project: 'shop', service: 'web', number: 1, host: 'h2' },
  ]
  assert.equal((await site.takeOver()).result, 'deployed')
})

test('a service of the same name in another project is no second set of data', async (t) => {
  const site = await createComposeSite(t)
  site.deployed.add('shop2/db')
  assert.equal((await site.takeOver()).result, 'deployed')
})

/** Serfnode has `db` as well, with an anonymous volume of its own. */
const withBothTools = async (t: TestContext) => {
  const site = await createComposeSite(t)
  await site.docker.renameContainer('shop-db-1', 'shop_db_1')
  await site.replica('shop/db/1', { Volumes: { '/data': {} } })
  site.deployed.add('shop/db')
  return { ...site, ownData: site.volumeAt('shop-db-1', '/data') }
}

test('if both tools have data for a service, the advice says what each choice costs', async (t) => {
  const site = await withBothTools(t)
  const { error, calls } = await site.takeOver()
  assert.deepEqual(calls, [])
  const [own, compose] = String(Object(error).facts.hint).split('\n')
  assert.match(own!, /Serfnode's data.*gives up Compose's.*docker rm -f shop_db_1$/)
  assert.match(compose!, /shop is down.*serfnode down db; then start shop_db_1 again/)
})

for (const [last, startsCompose] of [
  ['Compose', true],
  ['Serfnode', false],
] as const) {
  test(`after a down, a replica gets the anonymous volume of ${last} if that was in use last`, async (t) => {
    const site = await withBothTools(t)
    for (const name of ['shop_db_1', 'shop-web-1'])
      await site.docker.stopContainer(name, { timeoutS: 1 })
    await site.succeed('down -p shop db')
    if (startsCompose) await site.docker.startContainer('shop_db_1')
    await site.takeOver()
    assert.equal(site.volumeAt('shop-db-1', '/data'), startsCompose ? site.data : site.ownData)
  })
}

test('the journal holds the volumes that a prune would delete, and cannot change them', async (t) => {
  const site = await createComposeSite(t)
  await site.compose('shop/tool/1', { mounts: ['shop_nfs:/nfs'] })
  site.specs['tool'] = specOf()
  const nfs = await site.docker.inspectVolume('shop_nfs')
  nfs.Options = { type: 'nfs' }
  await site.takeOver({ killsAt: (call) => call === 'deploy' })
  const { Config, HostConfig } = await site.docker.inspectContainer(site.journals()[0]!)
  assert.equal(Config.Labels[LABEL.helper], 'take-over')
  assert.deepEqual(
    HostConfig.Mounts?.map(({ Source, ReadOnly, VolumeOptions }) => [
      Source,
      ReadOnly,
      VolumeOptions,
    ]),
    ['shop_files', site.data].map((name) => [name, true, { NoCopy: true }]),
  )
})
