import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import {
  assertWithVolumes,
  describeUnusedVolumes,
} from '../../../src/operations/take-over/hand-over-volumes.ts'
import { planJournal } from '../../../src/operations/take-over/plan-journal.ts'
import { undoTakeOver } from '../../../src/operations/take-over/take-over-project.ts'
import type { Specs } from '../../../src/spec/service/service-spec.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { composeLabels } from './compose-labels.ts'

const specsOf = (replicas: number, volumes: string[] = []) =>
  ({ db: { replicas, needs: [], placement: { has_data: true, volumes } } }) as unknown as Specs

/** Compose runs `db` under these numbers, each with an anonymous volume that it mounts by name. */
const setUp = async (t: TestContext, numbers = [1]) => {
  const host = createStockedHost(t)
  const { docker } = host
  for (const n of numbers)
    await host.run(`db-${n}`, composeLabels(`shop/db/${n}`), {
      mounts: [`${host.anonymous(`${n}`)}:/data`],
    })
  const plan = async (facts: Partial<Parameters<typeof planJournal>[0]> = {}) => {
    const containers = await Promise.all(host.containers().map(docker.inspectContainer))
    return planJournal({
      containers,
      networks: [],
      specs: specsOf(1),
      deployed: [],
      earlier: undefined,
      ...facts,
    })
  }
  return { ...host, plan }
}

test('replicas keep their numbers, and those above the scale fill the gaps', async (t) => {
  const { containers } = await (await setUp(t, [2, 3, 7])).plan({ specs: specsOf(3) })
  assert.deepEqual(
    containers.map(({ number }) => number),
    [2, 3, 1],
  )
})

test('a volume is not inherited by a container that borrows it, or if the file names it', async (t) => {
  const { plan, run, anonymous } = await setUp(t)
  const Mounts = [{ Type: 'volume' as const, Source: anonymous('1'), Target: '/data' }]
  await run('web', composeLabels('shop/web/1'), {
    HostConfig: { Mounts, VolumesFrom: ['db-1:ro'] },
  })
  const countOwned = async (specs: Specs) =>
    (await plan({ specs })).containers.map(({ ownedVolumes }) => ownedVolumes.length)
  assert.deepEqual(await countOwned(specsOf(1)), [1, 0])
  assert.deepEqual(await countOwned(specsOf(1, [anonymous('1')])), [0, 0])
})

test('a repeated command knows the containers as they were before the first', async (t) => {
  const { plan, docker } = await setUp(t, [1, 2])
  const earlier = await plan()
  await docker.stopContainer('db-1', { timeoutS: 1 })
  await docker.renameContainer('db-1', 'aside')
  await docker.removeContainer('db-2', { force: true })
  assert.deepEqual(await plan({ earlier, deployed: ['db'] }), earlier)
})

test('the user chooses between the anonymous volumes of both tools', async (t) => {
  await assert.rejects(
    (await setUp(t)).plan({ deployed: ['db'] }),
    /both Serfnode and Docker Compose/,
  )
})

test('a replica must not be on another host than its volume', async (t) => {
  const journal = await (await setUp(t)).plan()
  assertWithVolumes(journal, specsOf(2), ['shop/db/2'])
  assert.throws(() => assertWithVolumes(journal, specsOf(2), ['shop/db/1']), /without its volumes/)
})

test('the volume of a replica above the scale is named', async (t) => {
  const { plan, replica, anonymous, docker } = await setUp(t, [1, 2])
  const journal = await plan()
  await replica('shop/db/1', { mounts: [`${anonymous('1')}:/data`] })
  const warnings = await describeUnusedVolumes(docker, journal, specsOf(1), 'serfnode')
  assert.match(warnings.join('\n'), /^volume \w+ of db-2 is kept.*scale db=2$/)
})

test('an undo leaves the replicas if a container of Compose is gone', async (t) => {
  const { plan, replica, docker, context, containers } = await setUp(t)
  const journal = await plan()
  await docker.removeContainer('db-1', { force: true })
  await replica('shop/db/1')
  await assert.rejects(undoTakeOver('shop', journal, {}, context()), /db-1 has been removed/)
  assert.deepEqual(containers(), ['shop-db-1'])
})

test('an undo starts nothing while a replica cannot be stopped', async (t) => {
  const { plan, replica, docker, context, observe } = await setUp(t)
  const journal = await plan()
  await docker.stopContainer('db-1', { timeoutS: 1 })
  await replica('shop/db/1')
  docker.stopContainer = () => Promise.reject(new Error('stuck'))
  await assert.rejects(undoTakeOver('shop', journal, {}, context()), /stuck/)
  assert.equal((await observe('db-1')).status, 'exited')
})

test('a named volume ties a replica to this host, unless any host will do for it', async (t) => {
  const { plan, run } = await setUp(t, [])
  await run('db-1', composeLabels('shop/db/1'), { mounts: ['shop_data:/data'] })
  const journal = await plan()
  const placeElsewhere = (changes: object) => {
    const placement = { has_data: true, volumes: ['shop_new', 'shop_data'], ...changes }
    assertWithVolumes(journal, { db: { placement } } as unknown as Specs, ['shop/db/1'])
  }
  assert.throws(() => placeElsewhere({}), /without its volumes/)
  for (const changes of [{ has_data: false }, { is_global: true }, { volumes: ['shop_new'] }])
    placeElsewhere(changes)
})

test('a replica inherits only anonymous volumes, and knows which the image declared', async (t) => {
  const { plan, run, anonymous, volumeAt } = await setUp(t, [])
  const mounts = ['shop_old:/old', `${anonymous('file')}:/file`, `${anonymous('node')}:/serfnode`]
  await run('db-1', composeLabels('shop/db/1'), { mounts, Volumes: { '/image': {} } })
  const { volumes, ownedVolumes } = (await plan()).containers[0]!
  assert.deepEqual(volumes, ['shop_old', anonymous('file'), volumeAt('db-1', '/image')])
  assert.deepEqual(
    ownedVolumes.map(({ target, byImage }) => [target, byImage]),
    [
      ['/file', false],
      ['/image', true],
    ],
  )
})

test('a container that borrows volumes by the id of their owner keeps its own', async (t) => {
  const { plan, run, anonymous, observe } = await setUp(t)
  const Mounts = ['1', 'own'].map((alias) => ({
    Type: 'volume' as const,
    Source: anonymous(alias),
    Target: `/${alias}`,
  }))
  const VolumesFrom = [(await observe('db-1')).id]
  await run('web', composeLabels('shop/web/1'), { HostConfig: { Mounts, VolumesFrom } })
  assert.deepEqual(
    (await plan()).containers.map(({ ownedVolumes }) => ownedVolumes.map(({ name }) => name)),
    [[anonymous('1')], [anonymous('own')]],
  )
})

test('each service closes the gaps in its own numbers', async (t) => {
  const { plan, run } = await setUp(t, [1, 3])
  await run('web', composeLabels('shop/web/2'))
  assert.deepEqual(
    (await plan()).containers.map(({ number }) => number),
    [1, 2, 1],
  )
})

test('both tools may have a service that has no anonymous volume, or one service each', async (t) => {
  const { plan, run } = await setUp(t)
  await run('web', composeLabels('shop/web/1'), { mounts: ['shop_files:/files'] })
  assert.equal((await plan({ deployed: ['web'] })).containers.length, 2)
})

test('a repeated command drops a container only if it is gone and Compose has made it anew', async (t) => {
  const { plan, run, docker } = await setUp(t, [1, 2, 3])
  const earlier = await plan()
  for (const name of ['db-1', 'db-2']) await docker.removeContainer(name, { force: true })
  for (const n of [1, 3]) await run(`new-${n}`, composeLabels(`shop/db/${n}`))
  const { containers } = await plan({ earlier, specs: specsOf(3) })
  assert.deepEqual(
    containers.map(({ name }) => name),
    ['db-2', 'db-3', 'new-1', 'new-3'],
  )
})
