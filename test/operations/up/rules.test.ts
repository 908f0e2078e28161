// Each guard has tests of its own. These show that `up` applies the guards that no other test reaches through it.
import assert from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { hostView } from '../../cli/stocked-host.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'
import { OTHER, openShop } from './previewed-shop.ts'

const WITH_VOLUME = ['volumes: [data:/data]', 'volumes: { data: { labels: { a: b } } }'] as const

describe('up warns', () => {
  test('of a volume that keeps its old labels', async (t) => {
    const { up, docker } = await openShop(t)
    await docker.createVolume('shop_data')
    assert.match(
      await up(...WITH_VOLUME),
      /volume shop_data keeps its old driver.* on h1 with: docker volume rm shop_data/,
    )
  })

  test('of a standby copy that has no second host', async (t) => {
    const { up } = await openShop(t)
    const output = await up(WITH_VOLUME[0], 'volumes: { data: { x-serfnode: { standby: 5m } } }')
    assert.match(output, /web gets no standby copy until there is a second host/)
  })

  test('of members that have too few hosts', async (t) => {
    const { up } = await openShop(t)
    const output = await up(
      '',
      '  db: { image: app, scale: 3, volumes: [data:/data], x-serfnode: { members: true } }\nvolumes: { data: {} }',
    )
    assert.match(output, /each member of db needs a host of its own, and the cluster has 1 of 3/)
  })

  test('of containers that run has left behind', async (t) => {
    const { up, run } = await openShop(t)
    await run('left', { [LABEL.oneOff]: 'shop/web/1' }, { isStopped: true })
    assert.match(await up(), /containers that run has left behind: 1/)
  })

  test('of a link that leads out of the project', async (t) => {
    const { up, context } = await openShop(t)
    symlinkSync(new URL(import.meta.url).pathname, join(context().cwd, 'app.conf'))
    const output = await up('configs: [c]', 'configs: { c: { file: app.conf } }')
    assert.match(output, /a link leads from .*app.conf out of the project/)
  })
})

describe('up refuses, and stores nothing,', () => {
  type Shop = Awaited<ReturnType<typeof openShop>>
  const refuses = async ({ refuses, posts }: Shop, line: string, reason: RegExp) => {
    await refuses(line, reason)
    assert.doesNotMatch(posts.join('\n'), /\/shop\/up /)
  }
  const addHost = ({ placement }: Shop, host: object): void => {
    placement['hosts'] = [...(placement['hosts'] as object[]), hostView('h2', host)]
  }

  test('an external network that does not exist', async (t) => {
    const shop = await openShop(t)
    shop.define(
      '',
      '  api: { image: app, networks: [edge] }\nnetworks: { edge: { external: true } }',
    )
    await refuses(shop, 'up', /there is no network edge\n.*create it on h1: docker network create/)
  })

  test('a take-over of a project that Docker Compose does not have', async (t) => {
    const shop = await openShop(t)
    shop.define()
    await refuses(shop, 'up --take-over', /nothing to take over/)
  })

  const ON_H2 = { host: 'h2', state: 'used', project: 'shop', service: 'web' }
  for (const [other, volume, host] of [
    ['a named volume', { ...ON_H2, name: 'shop_data', service: 'api' }, 'h2'],
    ['an anonymous volume', { ...ON_H2, name: 'abc', number: 1 }, 'h2'],
    ["another service's volume", { ...ON_H2, name: 'abc', number: 1, service: 'api' }, 'h1'],
    ["another project's volume", { ...ON_H2, name: 'abc', number: 1, project: 'blog' }, 'h1'],
    ['a volume that it does not mount', { ...ON_H2, name: 'shop_old' }, 'h1'],
  ] as const)
    test(`a missing external volume, which belongs on ${host} if h2 has ${other}`, async (t) => {
      const shop = await openShop(t)
      addHost(shop, { capabilities: capabilitiesOf('current') })
      shop.placement['volumes'] = [volume]
      shop.define('volumes: [data:/a, ext:/b]', 'volumes: { data: {}, ext: { external: true } }')
      await refuses(shop, 'up', new RegExp(`create it on ${host}: docker volume create ext`))
    })

  test('a service without the one whose volumes it shares', async (t) => {
    const shop = await openShop(t)
    shop.define('volumes_from: [api]', OTHER)
    await refuses(shop, 'up --no-deps web', /api has no container; .*: serfnode up api/)
  })

  test('a key of a service that a host is too old for', async (t) => {
    const shop = await openShop(t)
    addHost(shop, { capabilities: capabilitiesOf('1.18.0') })
    shop.write(
      'compose.yaml',
      'name: shop\nservices: { web: { image: app, x-serfnode: { reachable_from: [nodes] } } }',
    )
    await refuses(shop, 'up', /web uses x-serfnode.reachable_from, but .* on h2 is too old/)
  })

  test('to renew the volumes on a host that is away', async (t) => {
    const shop = await openShop(t)
    addHost(shop, { state: 'gone', capabilities: capabilitiesOf('current') })
    shop.placement['replicas'] = [{ project: 'shop', service: 'web', number: 1, host: 'h2' }]
    shop.define()
    await refuses(shop, 'up --renew-anon-volumes', /cannot renew the volumes on h2/)
  })

  test('a converted volume that is gone', async (t) => {
    const shop = await openShop(t)
    const conversion = {
      volume: 'shop_data',
      host: 'h1',
      source: '/srv/data',
      phase: 'done',
      switched: [],
      fingerprint: 'f',
    }
    shop.placement['custody'] = { conversions: [conversion] }
    shop.define(...WITH_VOLUME)
    await refuses(shop, 'up', /the volume shop_data is gone from h1/)
  })
})
