import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PortRoute } from '../../../src/network/ports/port-route.ts'
import { renderPortTable } from '../../../src/network/ports/render-port-table.ts'
import { toRouterLayout } from '../../../src/network/router/router-layout.ts'
import { assignExportAddresses } from '../../../src/network/topology/export-addresses.ts'
import { planHairpins } from '../../../src/network/topology/hairpins.ts'
import type { Topology, TopologyEndpoint } from '../../../src/network/topology/topology.ts'
import { INGRESS_NETWORK, PROXY_SERVICE } from '../../../src/spec/ingress/system-project.ts'
import { service, topologyOf } from './topologies.ts'

const renderRoutes = (routes: PortRoute[], bridges: string[]) =>
  renderPortTable({ routes, holders: [], networks: [] }, bridges)

const HAIRPIN = { hostAddresses: ['192.0.2.1', '203.0.113.1'], trustedServices: ['shop/tunnel'] }
const dockerIds = new Map([INGRESS_NETWORK, 'shop_default', 'inner'].map((name) => [name, name]))

const plan = (hairpin: Topology['hairpin'], proxy: Partial<TopologyEndpoint> = {}) => {
  const addresses = { [INGRESS_NETWORK]: { ipv4: '10.4.0.41' } }
  const { networks, ...rest } = topologyOf([
    service(PROXY_SERVICE, 40, { on: {}, containers: { 41: { addresses, ...proxy } } }),
    service('shop/tunnel', 10, {
      containers: { 11: {}, 12: { location: 'remote' }, 13: { oneOff: { usesAliases: true } } },
    }),
    service('shop/web', 20, { containers: { 21: {} } }),
  ])
  const topology = {
    ...rest,
    ...(hairpin && { hairpin }),
    networks: networks.map((each) =>
      each.name === 'outer' ? { ...each, name: INGRESS_NETWORK } : each,
    ),
  }
  const { exports } = assignExportAddresses(topology, { dockerIds, proxyTargets: [] })
  return planHairpins(topology, { dockerIds, exports })
}

const summarize = ({ table }: ReturnType<typeof plan>) =>
  table?.rules.map(
    ({ clients, called, ports }) => `${clients ?? 'all'} ${called ?? 'any'} ${ports[0]?.via}`,
  )

describe('hairpins', () => {
  test('do not exist unless they are wanted, and the host has an address', () => {
    assert.deepEqual(plan(undefined), { proxy: [] })
    assert.deepEqual(plan({ ...HAIRPIN, hostAddresses: [] }), { proxy: [] })
  })

  test("trust only a service's replicas on this host, and tell the host's addresses apart", () => {
    const planned = plan(HAIRPIN)
    assert.deepEqual(summarize(planned), [
      '10.1.0.11 any 8100',
      'all 203.0.113.1 8102',
      'all any 8104',
    ])
    assert.deepEqual(
      planned.proxy.map(({ hostAddress, isTrusted }) => `${hostAddress} ${isTrusted}`),
      ['192.0.2.1 true', '203.0.113.1 false', '192.0.2.1 false'],
    )
    assert.equal(new Set(planned.proxy.map(({ source }) => source)).size, 3)
  })

  test('give the trusted ports to nobody else while no service is trusted', () => {
    const planned = plan({ hostAddresses: ['192.0.2.1'], trustedServices: [] })
    assert.deepEqual(summarize(planned), ['all any 8102'])
  })

  test("serve the host's networks, except internal ones and that of the proxies", () => {
    assert.deepEqual(
      plan(HAIRPIN).router?.networks.map(({ router }) => router),
      ['10.1.0.2'],
    )
  })

  test("leave calls to Docker's proxy while this host has no proxy that runs", () => {
    for (const proxy of [{ location: 'remote' }, { state: 'reserved' }] as const) {
      const { router, table } = plan(HAIRPIN, proxy)
      assert.deepEqual([router, table], [undefined, undefined])
    }
  })

  test('become rules for the published ports, each with its callers', () => {
    const ports = [{ published: 8443, target: 443 }]
    const route = {
      protocol: 'tcp',
      ports,
      backends: ['10.4.0.41'],
      hasAlternative: false,
    } as const
    const table = renderRoutes([{ ...route, hairpins: plan(HAIRPIN).table }], [])
    const rules = [...table.matchAll(/tcp dport (\d+) .* : (\d+);/g)].map(
      ([, from, to]) => `${from}>${to}`,
    )
    assert.deepEqual(rules, ['8443>8101', '8443>8103', '8443>8105'])
    assert.match(table, /ip saddr \{ 10\.1\.0\.11 \} fib .* : 8101;/)
    assert.match(table, /ip daddr 203\.0\.113\.1 fib .* : 8103;/)
    const withoutBackend = renderRoutes(
      [{ ...route, backends: [], hairpins: plan(HAIRPIN).table }],
      [],
    )
    assert.deepEqual([/: 8101;/.test(withoutBackend), /route0/.test(withoutBackend)], [true, false])
    assert.doesNotMatch(renderRoutes([route], []), /hairpin|saddr map/)
    assert.match(renderRoutes([route, { ...route, hairpins: plan(HAIRPIN).table }], []), /hairpin/)
  })

  test('reach the router only with valid addresses', () => {
    const { router: hairpins = assert.fail() } = plan(HAIRPIN)
    const uplink = {
      network: 'n',
      address: '10.9.0.2',
      gateway: '10.9.0.1',
      subnet: '10.9.0.0/24',
      node: '10.9.0.3',
    }
    const layOut = (backend: string) =>
      toRouterLayout(
        { networks: [], virtualAddresses: [], views: [], hairpins: { ...hairpins, backend } },
        uplink,
      ).hairpins
    assert.deepEqual(
      [layOut(hairpins.backend), layOut('10.4.0.41; flush ruleset')],
      [hairpins, undefined],
    )
  })
})
