import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assignExportAddresses } from '../../../src/network/topology/export-addresses.ts'
import { assignLinkAddresses } from '../../../src/network/topology/link-addresses.ts'
import { planRouter } from '../../../src/network/topology/plan-router.ts'
import { INGRESS_NETWORK } from '../../../src/spec/ingress/system-project.ts'
import { service, topologyOf } from './topologies.ts'

test("the proxies' network leads only to routed services, even on an internal network that the host lacks", () => {
  const plain = topologyOf([
    service('shop/web', 10, {
      hasRoute: true,
      on: { inner: {} },
      containers: { 11: { location: 'remote' }, 12: { location: 'remote', state: 'draining' } },
    }),
    service('shop/db', 20, { containers: { 21: {} } }),
    service('blog/web', 30, { containers: { 31: {} } }),
  ])
  const networks = plain.networks.map((each) =>
    each.name === 'outer' ? { ...each, name: INGRESS_NETWORK } : each,
  )
  const topology = { ...plain, networks }
  const known = {
    dockerIds: new Map([
      [INGRESS_NETWORK, 'a'],
      ['blog_default', 'b'],
    ]),
    proxyTargets: [{ key: 'role cache', names: ['cache.serf'], address: '10.9.0.1' }],
    legacyBackends: new Map(),
    links: assignLinkAddresses(topology),
  }
  const { exports } = assignExportAddresses(topology, known)
  const { virtualAddresses } = planRouter(topology, { ...known, exports })
  assert.deepEqual(
    virtualAddresses.filter(({ address }) => address.startsWith('10.4.')),
    Object.entries({ '': ['10.3.0.11'], '/outdated': [], '/current': ['10.3.0.11'] }).map(
      ([release, backends]) => ({
        address: exports[INGRESS_NETWORK]?.[`shop/web${release}`],
        backends,
      }),
    ),
  )
  assert.deepEqual(Object.keys(exports['blog_default'] ?? {}), ['role cache', 'shop/db'])
})

test('a sticky slot leads to one ready replica of its own, and never to that of another slot', () => {
  const containers = {
    11: { slot: '1', state: 'draining' },
    12: { slot: '1' },
    13: { slot: '2', location: 'remote' },
    14: { slot: '2' },
    15: { slot: '3', state: 'running' },
  } as const
  const stickySlots = ['1', '2', '3']
  const web = service('shop/web', 10, { hasRoute: true, stickySlots, containers })
  const addresses = Object.fromEntries(
    stickySlots.map((slot) => [`shop/web/${slot}`, `10.4.255.${slot}`]),
  )
  const topology = topologyOf([web])
  const { virtualAddresses } = planRouter(topology, {
    dockerIds: new Map(),
    proxyTargets: [],
    legacyBackends: new Map(),
    links: assignLinkAddresses(topology),
    exports: { [INGRESS_NETWORK]: addresses },
  })
  assert.deepEqual(
    virtualAddresses
      .filter(({ address }) => address.startsWith('10.4.'))
      .map(({ backends }) => backends),
    [['10.1.0.12'], ['10.1.0.13'], []],
  )
})

test('the outdated release has an address of its own until it has drained', () => {
  const addresses = { 'shop/web/outdated': '10.4.255.1', 'shop/web/current': '10.4.255.2' }
  const backendsWith = (containers: object) => {
    const topology = topologyOf([
      service('shop/web', 10, { hasRoute: true, containers: containers as never }),
    ])
    const { virtualAddresses } = planRouter(topology, {
      dockerIds: new Map(),
      proxyTargets: [],
      legacyBackends: new Map(),
      links: assignLinkAddresses(topology),
      exports: { [INGRESS_NETWORK]: addresses },
    })
    return Object.values(addresses).map(
      (own) => `${virtualAddresses.find(({ address }) => address === own)?.backends}`,
    )
  }
  const old = { isOutdated: true }
  assert.deepEqual(backendsWith({ 11: old, 12: { state: 'running' } }), ['10.1.0.11', '10.1.0.11'])
  assert.deepEqual(backendsWith({ 11: old, 12: {} }), ['10.1.0.11', '10.1.0.12'])
  assert.deepEqual(backendsWith({ 11: { ...old, state: 'draining' }, 12: {} }), [
    '10.1.0.11',
    '10.1.0.12',
  ])
  for (const gone of [{ state: 'reserved' }, { state: 'running' }, { location: 'lost' }])
    assert.deepEqual(backendsWith({ 11: { ...old, ...gone }, 12: {} }), ['', '10.1.0.12'])
})
