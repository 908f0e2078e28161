import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { hostView } from '../../cli/stocked-host.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'
import { stockShops } from '../shop-and-shop2.ts'

const data = { name: 'shop_data', project: 'shop', service: 'db', host: 'h2', state: 'used' }
const handover = { id: 'a', volumes: ['shop_data'], services: [], installed: true }
const capabilities = capabilitiesOf('current')
const inPlace = (host: string) => ({ from: host, kept: [{ host, name: 'shop_data' }] })

const stockCluster = async (t: TestContext, placement: object = {}, h2: object = {}) => {
  const host = await stockShops(t)
  await host.startNode()
  const hosts = [hostView('h1'), hostView('h2', { state: 'gone', capabilities, ...h2 })]
  Object.assign(host.placement, { hosts, volumes: [data] }, placement)
  return host
}

const withCustody = (custody: object) => ({
  custody: { moves: [], standbys: [], handovers: [], ...custody },
})

describe('down -v while a host is away', () => {
  for (const h2 of [{}, { state: 'missing' }, { state: 'degraded' }, { left: true }])
    test(`changes nothing if that host has a volume and is ${JSON.stringify(h2)}`, async (t) => {
      const host = await stockCluster(t, {}, h2)
      await host.refuses('down -v', /cannot delete shop_data: h2 .*serfnode host rm h2/s)
      assert.deepEqual(host.posts, [])
    })

  test('deletes and forgets nothing if the host is lost while the services stop', async (t) => {
    const host = await stockCluster(t, {}, { state: 'up' })
    Object.defineProperty(host.answers, '/v1/projects/shop/down', {
      get: () => {
        host.placement['hosts'] = [hostView('h1'), hostView('h2', { state: 'gone' })]
        return { services: [] }
      },
    })
    await host.refuses('down -v', /cannot delete shop_data: h2 is unreachable/)
    assert.deepEqual(host.posts, ['/v1/projects/shop/down'])
  })

  test('changes nothing if that host has yet to install a volume that was moved there', async (t) => {
    const host = await stockCluster(t, {
      volumes: [{ ...data, host: 'h1' }],
      ...withCustody({
        handovers: [{ ...handover, ...inPlace('h1'), to: 'h2', installed: false }],
      }),
    })
    await host.refuses('down -v', /cannot delete shop_data: h2/)
  })

  test('changes nothing if that host is too old to tell which volumes it has', async (t) => {
    const host = await stockCluster(t, { volumes: [] }, { capabilities: [] })
    await host.refuses('down -v', /cannot delete the volumes that h2 may have/)
  })

  const harmless = {
    'a volume of another project': { volumes: [{ ...data, name: 'b', project: 'shop2' }] },
    'an external volume': { volumes: [{ ...data, name: 'archive' }] },
    'lost the volume': { volumes: [{ ...data, state: 'lost' }] },
    'data that a promotion has replaced': withCustody({
      handovers: [{ ...handover, ...inPlace('h2'), to: 'h1' }],
    }),
  }
  for (const [what, placement] of Object.entries(harmless))
    test(`goes on if that host has only ${what}`, async (t) => {
      const host = await stockCluster(t, placement)
      assert.ok((await host.removes('down -v')).includes('shop_data'))
    })

  test('goes on for other services, and without -v', async (t) => {
    const host = await stockCluster(t)
    assert.deepEqual(await host.removes('down -v web'), ['shop-web-1', 'shop_uploads'])
    assert.deepEqual(await host.removes('down db'), ['shop-db-1'])
  })

  test('names the standby copy that stays on that host', async (t) => {
    const copy = { id: 'a', volumes: ['shop_data'], services: [], from: 'h1', to: 'h2' }
    const host = await stockCluster(t, {
      volumes: [{ ...data, host: 'h1' }],
      ...withCustody({ copies: [{ ...copy, state: 'standby' }] }),
    })
    assert.match(await host.succeed('down -v'), /^kept volume shop_data\.standby-a: h2 is unreach/m)
  })
})

describe('down -v', () => {
  test('deletes an anonymous volume that has arrived while its project was down', async (t) => {
    const moved = { ...data, name: 'moved', host: 'h1', state: 'unused', number: 1 }
    const other = { ...moved, name: 'other', project: 'shop2' }
    const host = await stockCluster(t, { volumes: [moved, other] })
    for (const { name } of [moved, other]) await host.docker.createVolume(name)
    const removed = await host.removes('down -v')
    assert.deepEqual([removed.includes('moved'), removed.includes('other')], [true, false])
  })
})
