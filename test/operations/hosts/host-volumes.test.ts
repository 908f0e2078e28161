import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'

const capabilities = capabilitiesOf('current')
const data = { name: 'shop_data', project: 'shop', service: 'db', host: 'h1', state: 'unused' }
const transfer = { id: 'a', volumes: ['shop_data'], services: [], from: 'h1', to: 'h2' }
const copy = { ...transfer, state: 'standby' }

const stockCluster = async (t: TestContext, volumes: object[], custody: object = {}) => {
  const host = createStockedHost(t)
  await host.startNode()
  Object.assign(host.placement, {
    hosts: ['h1', 'h2'].map((id) => hostView(id, { capabilities })),
    volumes,
    custody: { moves: [], standbys: [], handovers: [], ...custody },
  })
  const asked = () => host.posts.filter((post) => post.startsWith('/v1/volumes/'))
  return { ...host, asked }
}

describe('host drain --with-data', () => {
  test('moves the volumes of a project that is down, after those of deployed services', async (t) => {
    const blog = { ...data, name: 'blog_data', project: 'blog', state: 'used' }
    const moves = [{ ...transfer, phase: 'failed', error: 'no space' }]
    const host = await stockCluster(t, [data, blog], { moves })
    host.answers['/v1/volumes/move'] = { id: 'a' }
    const { code, stderr } = await host.command('host drain h1 --with-data')
    assert.deepEqual(host.asked(), [
      '/v1/volumes/move {"service":"blog/db"}',
      '/v1/volumes/move {"service":"shop/db"}',
    ])
    assert.match(stderr, /could not move shop_data: no space/)
    assert.match(stderr, /still on h1: shop_data, blog_data/)
    assert.equal(code, 1)
  })

  test('asks for nothing that has been handed over, or is gone', async (t) => {
    const handovers = [{ ...transfer, installed: true, kept: [{ host: 'h1', name: 'shop_data' }] }]
    const host = await stockCluster(t, [data, { ...data, name: 'b', state: 'lost' }], { handovers })
    await host.succeed('host drain h1 --with-data')
    assert.deepEqual(host.asked(), [])
  })

  test('does not take the record of a volume that has just been set aside for data', async (t) => {
    const kept = [{ host: 'h1', name: 'shop_data.superseded-a' }]
    const handovers = [{ ...transfer, installed: true, kept }]
    const host = await stockCluster(t, [data, { ...data, host: 'h2' }], { handovers })
    await host.succeed('host drain h1 --with-data')
  })
})

describe('host drain', () => {
  test('names the volumes of which it can take no last copy', async (t) => {
    const host = await stockCluster(t, [data, { ...data, name: 'elsewhere', host: 'h2' }])
    assert.match(
      await host.succeed('host drain h1'),
      /^only on h1, without a standby copy: shop_data;/m,
    )
  })

  test('takes the last copy that down has missed, and no other', async (t) => {
    const host = await stockCluster(t, [data], {
      copies: [copy, { ...copy, id: 'b', final: true }, { ...copy, id: 'c', state: 'outdated' }],
    })
    assert.doesNotMatch(await host.succeed('host drain h1'), /without a standby copy/)
    assert.deepEqual(host.asked(), ['/v1/volumes/copy {"id":"a"}'])
  })
})

describe('a last copy that fails', () => {
  for (const line of ['compose -p shop stop db', 'down -p shop', 'host drain h1'])
    test(`fails ${line}, which takes it when it is repeated`, async (t) => {
      const standby = { ...transfer, services: ['shop/db'] }
      const host = await stockCluster(t, [data], { standbys: [{ ...standby, to: undefined }] })
      await host.replica('shop/db/1', { isStopped: true })
      const { code, stderr } = await host.command(line)
      assert.match(stderr, /error: .*no last copy of shop_data was taken.*only on h1/)
      assert.equal(code, 1)
      Object.assign(host.placement['custody']!, { standbys: [standby] })
      assert.match(await host.succeed(line), /copied shop_data to h2/)
    })
})

describe('host rm', () => {
  const stockLostHost = async (...[t, ...rest]: Parameters<typeof stockCluster>) => {
    const host = await stockCluster(t, ...rest)
    Object.assign(host.placement, {
      self: 'h2',
      hosts: [hostView('h1', { state: 'gone' }), hostView('h2')],
    })
    return host
  }

  test('names the volumes of a project that is down, also with --yes', async (t) => {
    const host = await stockLostHost(t, [data, { ...data, name: 'elsewhere', host: 'h2' }])
    const { stderr } = await host.command('host rm h1')
    assert.match(stderr, /gives up these volumes on h1: shop_data \(shop\/db, no copy\)\n/)
    assert.doesNotMatch(stderr, /no service waits/)
    assert.match(await host.succeed('host rm h1 --yes'), /^gone with h1: shop_data /m)
  })

  test('says that a service with a copy will wait', async (t) => {
    const host = await stockLostHost(t, [data], { copies: [{ ...copy, services: ['shop/db'] }] })
    Object.assign(host.placement, {
      hosts: [hostView('h1', { state: 'gone' }), hostView('h2', { capabilities })],
      replicas: [
        {
          project: 'shop',
          service: 'db',
          number: 1,
          host: 'h1',
          stuck: 'waits for h1',
          unfit: {},
        },
      ],
    })
    await host.refuses('host rm h1', /shop\/db has a copy, and will wait/)
  })

  test('tells replaced data that still has its name from the current data', async (t) => {
    const handovers = [{ ...transfer, installed: true, kept: [{ host: 'h1', name: 'shop_data' }] }]
    const host = await stockLostHost(t, [data], { handovers })
    await host.refuses(
      'host rm h1',
      /these volumes on h1: shop_data \(its data from before it was replaced\)/,
    )
  })

  test('says which have a copy, and names the copies that the host has itself', async (t) => {
    const host = await stockLostHost(t, [data], {
      copies: [
        copy,
        { ...copy, volumes: ['blog_data'], from: 'h2', to: 'h1', state: 'superseded' },
      ],
    })
    await host.refuses('host rm h1', /shop_data \(shop\/db, copy on h2\), blog_data\.superseded-a/)
  })
})
