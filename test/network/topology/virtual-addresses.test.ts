import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { awaitsBackends, isRouted } from '../../../src/network/topology/plan-router.ts'
import type { TopologyEndpoint } from '../../../src/network/topology/topology.ts'
import { plan, service } from './topologies.ts'

describe('a virtual address', () => {
  test('has the best containers as backends: ready, running, draining, then those of lost hosts', () => {
    const ranked: Partial<TopologyEndpoint>[] = [
      { state: 'ready', location: 'remote' },
      { state: 'running' },
      { state: 'draining' },
      { state: 'ready', location: 'lost' },
      { state: 'running', location: 'lost' },
      { state: 'reserved' },
    ]
    const entries = ranked.map((endpoint, index) => [100 + index, endpoint] as const)
    const chosen = ranked.map((_, index) => {
      const containers = Object.fromEntries(entries.slice(index))
      return plan([service('shop/web', 10, { containers })]).backendsOf('10.1.0.10')
    })
    assert.deepEqual(chosen, [...[100, 101, 102, 103, 104].map((last) => [`10.1.0.${last}`]), []])
  })

  test('exists for each family, with the containers of all hosts', () => {
    const containers = { 100: {}, 101: { location: 'remote' as const } }
    const { backendsOf } = plan([service('shop/web', 10, { on: { dual: {} }, containers })])
    assert.deepEqual(backendsOf('10.5.0.10'), ['10.5.0.100', '10.5.0.101'])
    assert.deepEqual(backendsOf('fd00::10'), ['fd00::100', 'fd00::101'])
  })

  test('resets the connections of former backends if its service has a primary, wherever it is called', () => {
    const on = { shop_default: {}, dual: {} }
    const { config, links, resolve } = plan([
      service('shop/db', 10, { on, containers: { 100: {} }, hasPrimary: true }),
      service('blog/web', 11, { containers: { 101: {} } }),
    ])
    const resets = (address: string | undefined) =>
      config.virtualAddresses.find((each) => each.address === address)?.resetsRemovedBackends
    const [exported] = resolve('10.2.0.101', 'db.shop.serf') ?? []
    for (const address of ['10.1.0.10', 'fd00::10', links.ofService('shop/db'), exported])
      assert.equal(resets(address), true, address)
    for (const address of [
      '10.2.0.11',
      links.ofService('blog/web'),
      links.ofEndpoint('10.1.0.100'),
    ])
      assert.equal(resets(address), undefined, address)
  })

  test('is never one that a container holds', () => {
    const direct = plan([service('shop/db', 10, { addressing: 'direct' })])
    assert.equal(direct.backendsOf('10.1.0.10'), undefined)
    const formerlyDirect = plan([service('shop/db', 10, { containers: { 10: {} } })])
    assert.equal(formerlyDirect.backendsOf('10.1.0.10'), undefined)
  })

  test('leads to a one-off container only with --use-aliases, and never from a published port', () => {
    const containers = {
      100: { oneOff: { usesAliases: true } },
      101: { oneOff: { usesAliases: false } },
    }
    const { backendsOf, links } = plan([service('shop/web', 10, { containers })])
    assert.deepEqual(backendsOf('10.1.0.10'), ['10.1.0.100'])
    assert.deepEqual(backendsOf(links.ofService('shop/web')), [])
  })

  test('leads to the legacy replicas until the new ones are ready', () => {
    const legacyBackends = new Map([['shop/web', { address: '172.18.200.1', isReady: true }]])
    const web = service('shop/web', 10, { containers: { 100: { state: 'running' } } })
    const { backendsOf, links } = plan([web], { legacyBackends })
    assert.deepEqual(backendsOf('10.1.0.10'), ['172.18.200.1'])
    assert.deepEqual(backendsOf(links.ofService('shop/web')), ['172.18.200.1'])
  })
})

describe('a link address', () => {
  const on = { inner: {}, outer: {} }

  test('of a service uses its first network that is not internal, even if this host lacks it', () => {
    const web = service('shop/web', 10, { on, containers: { 100: { location: 'remote' } } })
    const { backendsOf, links } = plan([web], { dockerIds: new Map() })
    assert.deepEqual(backendsOf(links.ofService('shop/web')), ['10.4.0.100'])
    assert.equal(backendsOf('10.4.0.10'), undefined)
  })

  test('of a local container leads to it before it is ready', () => {
    const containers = { 100: { state: 'reserved' }, 101: { location: 'remote' } } as const
    const { backendsOf, links } = plan([service('shop/web', 10, { on, containers })])
    assert.deepEqual(backendsOf(links.ofEndpoint('10.3.0.100')), ['10.3.0.100'])
    assert.equal(links.ofEndpoint('10.3.0.101'), undefined)
  })
})

test('a container may start once the router is on its networks and has its own view', () => {
  const services = [
    service('shop/web', 10, { on: { dual: {}, outer: {} }, containers: { 100: {} } }),
  ]
  const addresses = ['10.5.0.100', 'fd00::100', '10.4.0.100']
  assert.equal(isRouted(plan(services).config, addresses), true)
  assert.equal(isRouted(plan(services).config, ['10.5.0.101']), false)
  const partly = plan(services, { dockerIds: new Map([['dual', 'id']]) })
  assert.equal(isRouted(partly.config, addresses), false)
  assert.equal(isRouted(undefined, addresses), false)
})

test('a port waits for a working router until that has one of its backends', () => {
  const address = '240.77.0.1'
  const config = (...backends: string[]) => ({
    networks: [],
    views: [],
    virtualAddresses: [{ address, backends }],
  })
  const awaits = (status: object) => awaitsBackends(config('new', 'other'), status, address)
  assert.equal(awaits({ applied: config() }), true)
  assert.equal(awaits({ applied: config('old') }), true)
  assert.equal(awaits({ applied: config('old', 'new') }), false)
  assert.equal(awaits({ applied: config(), problem: 'it does not start' }), false)
  assert.equal(awaitsBackends(config(), { applied: config('old') }, address), false)
})
