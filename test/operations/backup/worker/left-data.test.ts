import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { hasLeftData } from '../../../../src/operations/backup/restore/left-data.ts'
import { managedSource } from '../../../../src/operations/mounts/path-facts.ts'
import { currentHost } from '../../../cli/stocked-cluster.ts'
import { PROJECT_LABEL } from '../../../runtime/stocked-engine.ts'
import { loadProject } from '../../../spec/compose/load-project.ts'
import { losePaths, openStockedWorker } from './stocked-worker.ts'

const SHOP = `
name: shop
services:
  web: { image: app, volumes: ['./uploads:/a', '/srv/mail:/b', './logs:/c', 'data:/d'] }
volumes: { data: { name: fixed } }
`

/** `shop2` has data, and so has a folder of `shop` that is not restored. */
const open = async (t: TestContext) => {
  const shop = await openStockedWorker(t)
  await shop.stock('h1', 'shop2/web', 'shop2_data')
  await shop.h2.docker.createVolume('shop2_cache', { labels: { [PROJECT_LABEL]: 'shop2' } })
  /** Of h2, by path. h1 has none. */
  const kinds: Record<string, string> = { '/shop/logs': 'folder', '/shop/uploads': 'empty' }
  losePaths(shop.h1, () => true)
  losePaths(shop.h2, (path) => !kinds[path])
  shop.helpers.run = ({ HostConfig }) => kinds[HostConfig.Mounts?.[0]?.Source ?? ''] ?? ''
  const project = await loadProject(SHOP)
  const hasData = () => hasLeftData(project, ['./uploads', '/srv/mail'], shop.context)
  return { ...shop, kinds, hasData }
}

describe('a project that is not deployed has left', () => {
  test('nothing if its folders are empty or missing, whatever others have', async (t) => {
    const { hasData, view } = await open(t)
    view['hosts'] = [currentHost('h1'), currentHost('h2'), currentHost('h3', { state: 'gone' })]
    assert.equal(await hasData(), false)
  })

  test('data if the cluster knows a volume of it', async (t) => {
    const { hasData, records } = await open(t)
    records.push({ name: 'shop_old', host: 'h3', project: 'shop', service: 'web', state: 'kept' })
    assert.equal(await hasData(), true)
  })

  for (const [name, labels] of [
    ['fixed', {}],
    ['shop_old', { [PROJECT_LABEL]: 'shop' }],
  ] as const)
    test(`data if another host has its volume ${name}`, async (t) => {
      const { hasData, h2 } = await open(t)
      await h2.docker.createVolume(name, { labels })
      assert.equal(await hasData(), true)
    })

  for (const path of ['/shop/uploads', managedSource('shop', './uploads'), '/srv/mail'])
    test(`data if another host has files in ${path}`, async (t) => {
      const { hasData, kinds } = await open(t)
      kinds[path] = 'folder'
      assert.equal(await hasData(), true)
    })
})
