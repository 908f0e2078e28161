import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { plan, service } from './topologies.ts'

const APP = '10.1.0.200'
const app = service('shop/app', 20, { containers: { 200: {} } })

describe('the names of a network', () => {
  test('are service names, aliases, container names and hostnames, also with the network', () => {
    const web = service('shop/Web', 10, {
      on: { shop_default: { aliases: ['API.Example.com.'] } },
      containers: { 100: { names: ['shop-web-1', 'Front'], location: 'remote' } },
    })
    const { resolve } = plan([app, web])
    for (const name of ['web', 'api.example.com', 'web.shop_default'])
      assert.deepEqual(resolve(APP, name), ['10.1.0.10'], name)
    for (const name of ['shop-web-1', 'front', 'shop-web-1.shop_default'])
      assert.deepEqual(resolve(APP, name), ['10.1.0.100'], name)
  })

  test('are unknown on other networks', () => {
    const { resolve } = plan([app, service('shop/db', 10, { on: { inner: {} } })])
    assert.equal(resolve(APP, 'db'), undefined)
    assert.equal(resolve(APP, 'db.inner'), undefined)
  })

  test('include those of other projects, for containers that users attach too', () => {
    const { resolve } = plan([app, service('blog/web', 10, { on: { shop_default: {} } })])
    assert.deepEqual(resolve(APP, 'web'), ['10.1.0.10'])
    assert.deepEqual(resolve('10.1.0.0/16', 'web'), ['10.1.0.10'])
  })

  test('have both families, and lead back from their addresses', () => {
    const web = service('shop/web', 10, { on: { dual: {} }, containers: { 100: {} } })
    const { resolve, viewOf } = plan([web])
    assert.deepEqual(resolve('fd00::/64', 'web'), ['10.5.0.10', 'fd00::10'])
    assert.deepEqual(viewOf('fd00::100').pointers, [
      { address: '10.5.0.10', name: 'web.dual' },
      { address: 'fd00::10', name: 'web.dual' },
      { address: '10.5.0.100', name: 'shop-web-1.dual' },
      { address: 'fd00::100', name: 'shop-web-1.dual' },
    ])
  })

  test('resolve without a container, unless the service has no address to give', () => {
    const { resolve } = plan([
      app,
      service('shop/db', 10, { addressing: 'direct' }),
      service('shop/peer', 11, { addressing: 'dnsrr', containers: { 100: { state: 'reserved' } } }),
    ])
    assert.deepEqual(resolve(APP, 'db'), ['10.1.0.10'])
    assert.equal(resolve(APP, 'peer'), undefined)
    assert.equal(resolve(APP, 'tasks.db'), undefined)
  })

  test('give the service, not a container, if both have the name', () => {
    const web = service('shop/web', 10, { containers: { 100: { names: ['web'] } } })
    assert.deepEqual(plan([app, web]).resolve(APP, 'web'), ['10.1.0.10'])
  })

  test('give the new container while the one that it replaces drains', () => {
    const names = ['shop-web-1']
    const containers = { 100: { names, state: 'draining' }, 101: { names } } as const
    const { resolve } = plan([app, service('shop/web', 10, { containers })])
    assert.deepEqual(resolve(APP, 'shop-web-1'), ['10.1.0.101'])
  })
})

describe('a list of replicas', () => {
  const containers = {
    100: {},
    101: { state: 'running', location: 'remote' },
    102: { state: 'draining' },
    103: { location: 'lost' },
    104: { oneOff: { usesAliases: false } },
    105: { state: 'reserved' },
  } as const
  const running = ['10.1.0.100', '10.1.0.101']

  test('is at tasks.NAME, and has those that run on live hosts', () => {
    const { resolve } = plan([app, service('shop/web', 10, { containers })])
    assert.deepEqual(resolve(APP, 'tasks.web'), running)
  })

  test('is at the plain name with dnsrr, and includes the asking replica from its start', () => {
    const { resolve } = plan([app, service('shop/web', 10, { addressing: 'dnsrr', containers })])
    assert.deepEqual(resolve(APP, 'web'), running)
    assert.deepEqual(resolve('10.1.0.105', 'web'), [...running, '10.1.0.105'])
    assert.deepEqual(resolve('10.1.0.105', 'tasks.web'), [...running, '10.1.0.105'])
  })

  test('is at the plain name of a scaled direct service', () => {
    const db = service('shop/db', 10, { addressing: 'direct', containers: { 10: {}, 100: {} } })
    assert.deepEqual(plan([app, db]).resolve(APP, 'db'), ['10.1.0.10', '10.1.0.100'])
  })
})

describe('inside a container', () => {
  const on = { shop_default: { aliases: ['search'] } }
  const containers = { 100: {}, 101: {}, 102: { oneOff: { usesAliases: false } } }
  const { resolve } = plan([
    app,
    service('shop/one', 10, { on, containers }),
    service('shop/two', 11, { on }),
  ])

  test('the name of its service is its own address', () => {
    assert.deepEqual(resolve('10.1.0.100', 'one'), ['10.1.0.100'])
    assert.deepEqual(resolve('10.1.0.101', 'one.shop_default'), ['10.1.0.101'])
  })

  test('a shared alias keeps the addresses of the other services', () => {
    assert.deepEqual(resolve(APP, 'search'), ['10.1.0.10', '10.1.0.11'])
    assert.deepEqual(resolve('10.1.0.100', 'search'), ['10.1.0.100', '10.1.0.11'])
  })

  test('that is a one-off, the name of its service is the service', () => {
    assert.deepEqual(resolve('10.1.0.102', 'one'), ['10.1.0.10'])
  })
})

describe('a name that several networks know', () => {
  const aliased = { aliases: ['db'] }
  const everywhere = { inner: aliased, outer: aliased, shop_default: aliased, dual: aliased }
  const db = service('shop/store', 10, { on: everywhere })
  const answer = (options: Parameters<typeof service>[2]) => {
    const client = service('shop/app', 20, { containers: { 200: {} }, ...options })
    const other = service('shop/other', 11, { on: { shop_default: {} } })
    return plan([client, db, other]).resolve(APP, 'db')?.[0]
  }

  test('comes from the first in alphabetical order that is not internal', () => {
    assert.equal(answer({ on: { shop_default: {}, inner: {}, outer: {} } }), '10.4.0.10')
  })

  test('comes from one with IPv6 first, and before that from the highest gw_priority', () => {
    assert.equal(answer({ on: { shop_default: {}, dual: {} } }), '10.5.0.10')
    assert.equal(answer({ on: { shop_default: { gatewayPriority: 1 }, dual: {} } }), '10.1.0.10')
  })

  test('comes from a link before any of them', () => {
    const links = [{ service: 'other', alias: 'db' }]
    assert.equal(answer({ on: { shop_default: {}, outer: {} }, links }), '10.1.0.11')
    const externalLinks = [{ container: 'shop-app-1', alias: 'db' }]
    assert.equal(answer({ externalLinks }), APP)
  })
})

test('other names are forwarded, except with own servers or from internal networks alone', () => {
  const otherNames = (options: Parameters<typeof service>[2]) => {
    const client = service('shop/app', 20, {
      on: { inner: {} },
      containers: { 200: {} },
      ...options,
    })
    return plan([client]).viewOf('10.3.0.200').otherNames
  }
  assert.equal(otherNames({}), 'nxdomain')
  assert.equal(otherNames({ on: { inner: {}, outer: {} } }), 'forward')
  assert.equal(otherNames({ hasOtherUplink: true }), 'forward')
  assert.equal(otherNames({ hasOwnDns: true }), 'refuse')
  assert.equal(plan([]).viewOf('10.3.0.0/16').otherNames, 'nxdomain')
})

test('the replicas of a service share their records, so the configuration grows linearly', () => {
  const containers = Object.fromEntries(Array.from({ length: 100 }, (_, n) => [100 + n, {}]))
  const { views } = plan([service('shop/web', 10, { containers })]).config
  const addresses = JSON.stringify(views).match(/"10\.1\.0\.\d+"/g) ?? []
  assert.ok(addresses.length < 30 * 100, `${addresses.length} addresses`)
})
