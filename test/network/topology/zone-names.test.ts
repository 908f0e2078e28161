import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { assignAddresses } from '../../../src/network/topology/assign-addresses.ts'
import { assignExportAddresses } from '../../../src/network/topology/export-addresses.ts'
import { zoneNamesOf } from '../../../src/network/topology/services.ts'
import { ALL_LOCAL, plan, service, topologyOf } from './topologies.ts'

const [STRANGER, FRONT, HIDDEN, APP] = ['10.2.0.200', '10.4.0.201', '10.3.0.202', '10.1.0.203']
const role = {
  key: 'role all.redis',
  names: ['all.redis.serf', 'redis.serf'],
  address: '172.18.200.1',
}
const legacy = {
  key: 'shop/old',
  project: 'shop',
  names: ['old.shop.serf'],
  address: '172.18.200.2',
}
const services = [
  service('shop/db', 10, { on: { shop_default: { aliases: ['pg'] } }, containers: { 100: {} } }),
  service('shop/store', 11, { on: { inner: {}, outer: {} }, containers: { 101: {} } }),
  service('blog/stranger', 20, { containers: { 200: {} } }),
  service('shop/front', 21, { on: { outer: {} }, containers: { 201: {} } }),
  service('shop/hidden', 22, { on: { inner: {} }, containers: { 202: {} } }),
  service('shop/app', 23, { containers: { 203: {} } }),
]

describe('the names in the zone serf', () => {
  const { resolve, backendsOf } = plan(services, { proxyTargets: [role, legacy] })
  const reached = (client: string, name: string) => backendsOf(resolve(client, name)?.[0])

  test('lead from other networks to a service on its default network, through their own subnet', () => {
    for (const name of ['db.shop.serf', 'pg.shop.serf', 'db.shop']) {
      assert.match(`${resolve(STRANGER, name)}`, /^10\.2\.255\.\d+$/)
      assert.deepEqual(reached(STRANGER, name), ['10.1.0.100'], name)
    }
    assert.equal(resolve(FRONT, 'db'), undefined)
  })

  test('leave out an alias that would add other names to a hosts file', () => {
    const aliases = ['_pg.eu', 'a example.com b', 'a\n192.0.2.1 example.com #']
    const names = zoneNamesOf(service('shop/db', 10, { on: { shop_default: { aliases } } }))
    assert.deepEqual(names, ['db.shop.serf', '_pg.eu.shop.serf'])
  })

  test('give the ordinary address on a common network', () => {
    assert.deepEqual(resolve(APP, 'db.shop.serf'), ['10.1.0.10'])
    assert.deepEqual(resolve(FRONT, 'store.shop.serf'), ['10.4.0.11'])
    assert.deepEqual(resolve(HIDDEN, 'store.shop.serf'), ['10.3.0.11'])
  })

  test('do not exist for a service on other networks, or on an internal default network', () => {
    assert.equal(resolve(STRANGER, 'store.shop.serf'), undefined)
    assert.equal(resolve(APP, 'store.shop.serf'), undefined)
    const closed = service('shop/vault', 12, { on: { inner: { isDefault: true } } })
    assert.equal(plan([...services, closed]).resolve(STRANGER, 'vault.shop.serf'), undefined)
  })

  test('of a service that is not exported work for other projects on its networks', () => {
    const guest = service('blog/guest', 24, { on: { inner: {} }, containers: { 204: {} } })
    const shared = plan([...services, guest], { proxyTargets: [legacy] })
    assert.deepEqual(shared.resolve('10.3.0.204', 'store'), ['10.3.0.11'])
    assert.deepEqual(shared.resolve('10.3.0.204', 'store.shop.serf'), ['10.3.0.11'])
    assert.equal(shared.resolve('10.3.0.204', 'old.shop.serf'), undefined)
  })

  test('lead to roles through the proxy, also without the suffix', () => {
    for (const name of ['redis.serf', 'redis', 'all.redis'])
      assert.deepEqual(reached(STRANGER, name), [role.address], name)
  })

  test('yield to a name of the own network', () => {
    const shadowed = plan([...services, service('blog/redis', 12)], { proxyTargets: [role] })
    assert.deepEqual(shadowed.resolve(STRANGER, 'redis'), ['10.2.0.12'])
    assert.deepEqual(shadowed.resolve(STRANGER, 'redis.serf'), resolve(STRANGER, 'redis.serf'))
  })

  test('offer nothing to an internal network but the legacy services of its project', () => {
    for (const name of ['db.shop.serf', 'redis.serf'])
      assert.equal(resolve(HIDDEN, name), undefined)
    assert.deepEqual(reached(HIDDEN, 'old'), [legacy.address])
    const { exports } = assignExportAddresses(topologyOf(services), {
      dockerIds: ALL_LOCAL,
      proxyTargets: [role, legacy],
    })
    assert.deepEqual(Object.keys(exports['inner'] ?? {}), ['shop/old'])
  })

  test('lead to a legacy service, by its bare name only within its project', () => {
    assert.deepEqual(reached(APP, 'old'), [legacy.address])
    assert.deepEqual(reached(STRANGER, 'old.shop.serf'), [legacy.address])
    assert.equal(resolve(STRANGER, 'old'), undefined)
  })
})

describe('addresses that exist on one host', () => {
  const keys = ['a', 'b', 'c', 'd', 'e', 'f']

  test('stay while others come and go, and are freed with their owner', () => {
    const before = assignAddresses(keys, '10.0.0.0/29')
    assert.equal(new Set(Object.values(before)).size, 6)
    const { a: freed, ...kept } = before
    const after = assignAddresses(['new', ...keys.slice(1).reverse()], '10.0.0.0/29', before)
    assert.deepEqual(after, { ...kept, new: freed })
  })

  test('are assigned anew if the range has changed', () => {
    const { a } = assignAddresses(['a'], '10.9.0.0/29', { a: '10.0.0.1' })
    assert.match(`${a}`, /^10\.9\.0\./)
  })

  const assign = (proxyTargets: (typeof role)[], known = {}) => {
    const topology = topologyOf([service('shop/db', 10)])
    const networks = topology.networks.map((net) => ({ ...net, exportRange: '10.2.255.0/30' }))
    const dockerIds = new Map([['blog_default', 'id']])
    return assignExportAddresses({ ...topology, networks }, { dockerIds, proxyTargets }, known)
  }

  test('are kept for an absent role until they are needed', () => {
    const { exports } = assign([role])
    assert.deepEqual(assign([], exports).exports, exports)
    const next = assign([{ ...role, key: 'role web' }], exports)
    assert.deepEqual(Object.keys(next.exports['blog_default'] ?? {}).sort(), [
      'role web',
      'shop/db',
    ])
  })

  test('are not kept for a role on a network that has become internal', () => {
    const context = { dockerIds: ALL_LOCAL, proxyTargets: [role] }
    const known = { inner: { [role.key]: '10.3.255.1' } }
    assert.deepEqual(assignExportAddresses(topologyOf([]), context, known).exports['inner'], {})
  })

  test('that run out are reported, with the setting that helps', () => {
    assert.deepEqual(assign([role]).problems, [])
    const { problems } = assign([role, { ...role, key: 'role web' }])
    assert.match(`${problems}`, /blog_default \(10\.2\.0\.0\/16\) .* shop\/db; .* ipam\.config/)
  })
})
