// What a simulated cluster's routes make of a host's topology.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planProxyInput } from '../../src/host/ingress/plan-proxy.ts'
import { toHairpinTopology } from '../../src/host/network/hairpin-topology.ts'
import { createHostNames } from '../../src/host/network/host-names.ts'
import { toTopology } from '../../src/scheduler/addresses/topology.ts'
import { setRoutes } from '../../src/scheduler/ingress/routes.ts'
import type { Route } from '../../src/spec/ingress/routes.ts'
import { parseIngressSettings } from '../../src/spec/ingress/settings.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { on } from '../scheduler/addresses/fixtures.ts'
import { createSimulation } from '../scheduler/simulation.ts'
import { createMemoryStore } from './fixtures.ts'

const deploy = (keys: Partial<Route>, spec: Partial<ServiceSpec> = {}) => {
  const sim = createSimulation(2)
  sim.run(8_000)
  sim.up('h1', { web: { ...on(), replicas: 2, ...spec } })
  setRoutes(sim.host('h1').table, 'shop/web', [
    { scheme: 'http', name: 'a.test', path: '', port: 80, ...keys },
  ])
  sim.run(10_000)
  return { sim, table: sim.host('h1').table, view: sim.host('h1').view! }
}

describe('sticky slots', () => {
  const readSlots = ({ sim }: ReturnType<typeof deploy>, host = 'h1') => {
    const [{ stickySlots, endpoints } = assert.fail()] = toTopology(sim.host(host).view!).services
    return { stickySlots, filled: endpoints.flatMap(({ slot }) => slot ?? []).sort() }
  }

  test('exist only for a sticky route', () => {
    assert.deepEqual(readSlots(deploy({})), { stickySlots: undefined, filled: [] })
    assert.deepEqual(readSlots(deploy({ sticky: true })), {
      stickySlots: ['1', '2'],
      filled: ['1', '2'],
    })
  })

  test('of a global service differ by host, and are the same on all hosts', () => {
    const cluster = deploy(
      { sticky: true },
      { placement: { ...DEFAULT_PLACEMENT, is_global: true } },
    )
    const { stickySlots, filled } = readSlots(cluster)
    assert.equal(new Set(filled).size, 2)
    assert.deepEqual([stickySlots, readSlots(cluster, 'h2').stickySlots], [filled, filled])
  })

  test('are a problem of the proxy if one has no address', () => {
    const { table, view } = deploy({ sticky: true })
    const addresses = { 'shop/web': '10.0.0.9', 'shop/web/1': '10.0.0.1' }
    assert.match(planProxyInput(table, view, addresses).problem ?? '', /no address for shop\/web/)
    const { input, problem } = planProxyInput(table, view, {
      ...addresses,
      'shop/web/2': '10.0.0.2',
    })
    assert.deepEqual([problem, input.routes[0]?.replicas?.length], [undefined, 2])
  })
})

describe('hairpins', () => {
  const read = (keys: Partial<Route>, texts = {}, address = '192.0.2.1') => {
    const { view } = deploy(keys)
    const members = new Map([[view.state.hosts.get(view.self)?.member ?? '', address]])
    return toHairpinTopology(
      view,
      members,
      () => parseIngressSettings(texts),
      (own) => own,
    ).hairpin
  }

  test('are wanted only for allow and trusted_proxies, and only with IPv4', () => {
    const own = { hostAddresses: ['192.0.2.1'], trustedServices: [] }
    assert.equal(read({}), undefined)
    assert.deepEqual(read({ allow: ['10.0.0.0/8'] }), own)
    assert.deepEqual(read({}, { trusted_proxies: 'shop/tunnel' }), {
      ...own,
      trustedServices: ['shop/tunnel'],
    })
    assert.deepEqual(read({ allow: ['10.0.0.0/8'] }, {}, 'fd00::1')?.hostAddresses, [])
  })

  test('keep the address of the host while a restarted node lists no member', () => {
    const [{ view }, store] = [deploy({ allow: ['10.0.0.0/8'] }), createMemoryStore()]
    const readInNewNode = (members: Map<string, string>) => {
      const { keepMemberAddress } = createHostNames({
        store,
        apiPorts: { own: 7000 },
        onError: assert.ifError,
      } as never)
      return toHairpinTopology(view, members, () => parseIngressSettings({}), keepMemberAddress)
        .hairpin?.hostAddresses
    }
    const own = view.state.hosts.get(view.self)?.member ?? ''
    assert.deepEqual(readInNewNode(new Map([[own, '192.0.2.1']])), ['192.0.2.1'])
    assert.deepEqual(readInNewNode(new Map()), ['192.0.2.1'])
  })
})
