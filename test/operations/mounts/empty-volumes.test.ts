import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { openFolderCluster } from './folder-cluster.ts'

const REFUSAL =
  /db would start empty at \/data, with .* in place of .* which has data.*--allow-new-/s
const ANONYMOUS = 'a'.repeat(64)
const OF_SHOP = { labels: { 'com.docker.compose.project': 'shop' } }
const DRY = { isDryRun: true }

/** `db` runs with `one`, which has a row. */
const deploy = async (t: TestContext) => {
  const site = await openFolderCluster(t)
  await site.up(['one:/data'])
  site.h1.put('shop_one/rows')
  const down = async (): Promise<void> => {
    await site.h1.docker.removeContainer('shop-db-1', { force: true })
    site.cluster.replicas = []
    site.views.clear()
  }
  const record = (changes = {}) =>
    site.cluster.volumes.push({
      name: 'shop_one',
      host: 'h1',
      state: 'unused',
      project: 'shop',
      service: 'db',
      ...changes,
    })
  /** An anonymous volume that a `down` has left. */
  const leave = async (service: string, name: string): Promise<void> => {
    await site.h1.docker.createVolume(name)
    site.h1.put(`${name}/rows`)
    const labels = {
      [LABEL.left]: name,
      [LABEL.target]: '/data',
      [LABEL.replica]: `shop/${service}/1`,
    }
    await site.h1.docker.createVolume(`left-${name}`, { labels })
  }
  return { ...site, down, record, leave }
}

describe('an empty volume in place of one with content', () => {
  for (const mount of ['two:/data', '/data', './new:/data'])
    test(`is refused as ${mount}, until a flag allows it`, async (t) => {
      const { up } = await deploy(t)
      const isFolder = mount.startsWith('.')
      await assert.rejects(up([mount], { allowNewFolders: !isFolder }), REFUSAL)
      await assert.rejects(up([mount]), isFolder ? /--allow-new-folders/ : /--allow-new-volumes/)
      await up([mount], isFolder ? { allowNewFolders: true } : { allowNewVolumes: true })
    })

  test('is refused in place of a replicated one, also after a down', async (t) => {
    const { up, down, record, h1 } = await deploy(t)
    await down()
    await h1.docker.removeVolume('shop_one')
    await h1.docker.createVolume('shop_one.copy.1', OF_SHOP)
    h1.put('shop_one.copy.1/state.json')
    record({ name: 'shop_one.copy.1', service: 'one-copy' })
    await assert.rejects(up(['two:/data'], DRY), REFUSAL)
  })

  test('is refused although it exists, and taken once it has content', async (t) => {
    const { up, h2 } = await deploy(t)
    await h2.docker.createVolume('shop_two')
    h2.put('shop_two/.keep')
    await assert.rejects(up(['two:/data'], DRY), REFUSAL)
    h2.put('shop_two/rows')
    await up(['two:/data'], DRY)
  })

  test('is refused after a down, with the record of the volume or only its label', async (t) => {
    const { up, down, record, h1, cluster } = await deploy(t)
    await down()
    record()
    await assert.rejects(up(['two:/data'], DRY), REFUSAL)
    cluster.volumes.length = 0
    await h1.docker.removeVolume('shop_one')
    await h1.docker.createVolume('shop_one', {
      labels: { 'com.docker.compose.project': 'shop' },
    })
    await assert.rejects(up(['two:/data'], DRY), REFUSAL)
  })

  for (const mount of ['/data', './new:/data'])
    test(`is refused after a down as ${mount}`, async (t) => {
      const { up, down, record } = await deploy(t)
      await down()
      record()
      await assert.rejects(up([mount], DRY), REFUSAL)
    })

  test('is refused after a down as the volume of members, or one that the image declares', async (t) => {
    const { up, down, record } = await deploy(t)
    await down()
    record()
    const db = { 'x-serfnode': { members: true } }
    await assert.rejects(up(['two:/data'], { ...DRY, db }), /volume shop_one on h1, which/)
    await assert.rejects(up([], { ...DRY, imageVolumes: ['/data'] }), REFUSAL)
  })

  test("is refused with the name that the file had for a member's volume", async (t) => {
    const { up, down, record } = await deploy(t)
    await down()
    record({ name: 'shop_old.1', host: 'h9' })
    await assert.rejects(up(['one:/rows', 'two:/data'], DRY), /with name: shop_old\n/)
  })

  test('is refused after a down in place of an anonymous volume of that service only', async (t) => {
    const { up, down, leave, h1 } = await deploy(t)
    await down()
    await h1.docker.removeVolume('shop_one')
    await leave('web', 'b'.repeat(64))
    await up(['two:/data'], DRY)
    await leave('db', ANONYMOUS)
    await assert.rejects(up(['two:/data'], DRY), REFUSAL)
  })

  test('is refused if the host of the data has been removed, or does not answer', async (t) => {
    const { up, down, record, h2, cluster } = await deploy(t)
    await down()
    record({ host: 'h9' })
    await assert.rejects(up(['two:/data'], DRY), /shop_one on a removed host/)
    cluster.volumes.length = 0
    record({ host: 'h2' })
    t.mock.method(h2.docker, 'listVolumes', () => Promise.reject(new Error('no answer')))
    await assert.rejects(up(['two:/data'], DRY), /shop_one on h2/)
  })

  test('is refused while the host of the data is away', async (t) => {
    const { up, down, record, state, h1 } = await deploy(t)
    await down()
    record({ host: 'h2' })
    state.reachable = [h1]
    await assert.rejects(up(['two:/data'], DRY), REFUSAL)
  })
})

describe('a new volume is taken', () => {
  test('in place of an empty one', async (t) => {
    const { up, h1 } = await openFolderCluster(t)
    await up(['one:/data'])
    h1.put('shop_one/.keep')
    await up(['two:/data'])
  })

  test('beside the old one, also after a down', async (t) => {
    const { up, down, record } = await deploy(t)
    await up(['one:/data', 'two:/more'], DRY)
    await down()
    record()
    await up(['one:/data', 'two:/more'], DRY)
  })

  for (const two of [{ driver: 'plugin' }, { driver_opts: { type: 'nfs' } }])
    test(`with ${Object.keys(two)}, since it may have content of its own`, async (t) => {
      const { up } = await deploy(t)
      await up(['two:/data'], { ...DRY, two })
      await assert.rejects(up(['/data'], { ...DRY, two }), REFUSAL)
    })

  test('in place of one that was only read', async (t) => {
    const { up } = await deploy(t)
    await up(['one:/data:ro'])
    await up(['two:/data'], DRY)
  })

  test('if a host that is away has it', async (t) => {
    const { up, record, state, h1 } = await deploy(t)
    record({ name: 'shop_two', host: 'h2' })
    Object.assign(state, { reachable: [h1] })
    await up(['two:/data'], DRY)
  })

  test('beside a running container, whatever the service once had', async (t) => {
    const { up, record } = await deploy(t)
    record({ name: 'shop_old', host: 'h2' })
    await up(['one:/data', 'two:/more'], DRY)
  })

  test("beside a copy, and another project's volume that has only its label", async (t) => {
    const { up, down, h1 } = await deploy(t)
    await down()
    await h1.docker.removeVolume('shop_one')
    const copy = 'shop_one.superseded-20270115-020011-ab12'
    await h1.docker.createVolume(copy, OF_SHOP)
    await h1.docker.createVolume('blog_one', { labels: { 'com.docker.compose.project': 'blog' } })
    for (const name of [copy, 'blog_one']) h1.put(`${name}/rows`)
    await up(['two:/data'], DRY)
  })

  test("although another service's or another project's volume is left", async (t) => {
    const { up, down, record } = await deploy(t)
    await down()
    record({ service: 'web' })
    record({ project: 'blog' })
    await up(['two:/data'], DRY)
  })
})

describe('a service that has dropped a volume starts after a down', () => {
  for (const mount of ['two:/other:ro', '/var/run/docker.sock:/sock', '/data', './full:/data'])
    test(`with ${mount}, which is no new place for data`, async (t) => {
      const { up, down, record, leave, h1 } = await deploy(t)
      await down()
      record()
      await leave('db', ANONYMOUS)
      h1.put('/srv/serfnode/shop/full/rows')
      await up([mount], DRY)
    })
})
