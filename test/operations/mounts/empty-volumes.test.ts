import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { openFolderCluster } from './folder-cluster.ts'

const REFUSAL =
  /db would start empty at \/data, with .* in place of .* which has data.*--allow-new-volumes/s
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
  return { ...site, down, record }
}

describe('an empty volume in place of one with content', () => {
  for (const mount of ['two:/data', '/data', './new:/data'])
    test(`is refused as ${mount}, until a flag allows it`, async (t) => {
      const { up } = await deploy(t)
      await assert.rejects(up([mount], { allowNewFolders: true }), REFUSAL)
      await up([mount], { allowNewVolumes: true })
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

  test("although another service's or another project's volume is left", async (t) => {
    const { up, down, record } = await deploy(t)
    await down()
    record({ service: 'web' })
    record({ project: 'blog' })
    await up(['two:/data'], DRY)
  })
})
