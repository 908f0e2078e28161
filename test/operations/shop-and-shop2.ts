import type { TestContext } from 'node:test'
import { createStockedHost } from '../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../runtime/stocked-engine.ts'

const SHOP = `
name: shop
services:
  web: {build: ., volumes: ['uploads:/uploads', 'archive:/archive']}
  db: {image: postgres, volumes: ['data:/data']}
  debug: {image: tools, profiles: [debug]}
volumes: {data: {}, uploads: {}, archive: {external: true}}
`

export const SHOP_CONTAINERS = ['shop-db-1', 'shop-debug-1', 'shop-old-1', 'shop-web-1']

/** A host with two projects, in the folder of `shop`. Its service `old` is no longer in the file. */
export const stockShops = async (t: TestContext) => {
  const host = createStockedHost(t, SHOP)
  for (const key of ['shop/web', 'shop/db', 'shop/debug', 'shop/old', 'shop2/web', 'shop2/cache'])
    await host.replica(`${key}/1`)
  for (const name of ['shop_data', 'shop_uploads', 'shop_old', 'archive'])
    await host.docker.createVolume(name, { labels: { [PROJECT_LABEL]: 'shop' } })
  await host.docker.createVolume('shop2_data', { labels: { [PROJECT_LABEL]: 'shop2' } })
  await host.leftover('of-db', 'shop/db/2')
  await host.leftover('of-shop2', 'shop2/db/1')
  return host
}
