import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import { createHostNames } from '../../src/host/network/host-names.ts'
import type { HostNetwork, HostNetworkOptions } from '../../src/host/network/host-network.ts'
import { createHostNetwork } from '../../src/host/network/host-network.ts'
import type { RouterConfig, RouterStatus } from '../../src/network/router/router-config.ts'
import type { TunnelIdentity } from '../../src/network/topology/topology.ts'
import { splitSubnet } from '../../src/runtime/replicas/service-addresses.ts'
import { parseIngressSettings } from '../../src/spec/ingress/settings.ts'
import { NET } from '../scheduler/addresses/fixtures.ts'
import { drainingEndpoint } from '../scheduler/simulated-network.ts'
import { createMemoryStore, runHost, syncingView } from './fixtures.ts'
import { NOTHING_OBSERVED } from './idle-parts.ts'

const setUp = (changes: Partial<HostNetworkOptions> = {}) => {
  const { view, assignments } = runHost()
  const net = splitSubnet('172.18.0.0/16')!
  const configs: RouterConfig[] = []
  const status: RouterStatus = {}
  const proxyNeeds: boolean[] = []
  const names = createHostNames({
    apiPorts: { own: 7000, consul: undefined },
    net,
    store: createMemoryStore(),
    proxy: {
      names: createCatalog({ self: 'h1.1' }),
      serveServices: ({ isNeeded }) => proxyNeeds.push(isNeeded),
    },
    writeHosts: async () => {},
    onError: assert.ifError,
  })
  const ports = {
    configHash: 'a',
    isSettled: true,
    isRerouting: false,
    absentAddresses: [],
    open: [],
  }
  const network = createHostNetwork({
    net,
    router: {
      apply: (config) => configs.push(config),
      status: () => status,
      usedAddresses: () => Promise.reject(new Error('the router is down')),
    },
    routes: { facts: () => ({}), dnsOptions: () => [], follow: () => {} },
    tunnel: { update: () => undefined, identity: () => undefined, problems: () => [] },
    absentPeers: { update: () => {}, unattended: () => [], silent: () => [] },
    silentPeers: { update: () => {}, silent: () => [] },
    lostPeers: { update: () => {} },
    names,
    portSupervisor: {
      update: () => {},
      statuses: () => new Map([['shop/web', ports]]),
      tableProblem: () => undefined,
      usedAddresses: async () => ['10.0.0.9'],
    },
    ingressSettings: () => parseIngressSettings({}),
    savedFacts: undefined,
    onChange: () => {},
    onDrainChange: () => {},
    ...changes,
  })
  const update = (input: Partial<Parameters<HostNetwork['update']>[0]> = {}): void =>
    network.update({
      view,
      assignments: assignments(),
      observed: { ...NOTHING_OBSERVED, networks: new Map([[NET, 'id']]) },
      memberAddresses: new Map(),
      hasOtherNodes: false,
      legacyServices: [],
      ...input,
    })
  const { endpoints } = view.state.hosts.get('h1')!.network!
  return { network, update, configs, status, proxyNeeds, endpoints }
}

describe('the network of a host', () => {
  test('leaves the router as it is until the containers and the records are known', () => {
    const { update, configs } = setUp()
    update({ observed: undefined })
    update({ view: syncingView() })
    assert.equal(configs.length, 0)
    update()
    assert.deepEqual(
      configs[0]?.networks.map(({ name }) => name),
      [NET],
    )
  })

  test('calls a container routed only once the router has applied its address', () => {
    const { network, update, configs, status, endpoints } = setUp()
    const isRouted = () => network.routing.isRouted([endpoints[0]!.addresses[NET]!.ipv4])
    update()
    assert.equal(isRouted(), false)
    status.applied = configs[0]!
    assert.equal(isRouted(), true)
  })

  test("has a published port wait for the router to get its service's backends", () => {
    const { network, update, configs, status } = setUp()
    const isRerouting = () => network.ports.statuses().get('shop/web')?.isRerouting
    update()
    status.applied = { ...configs[0]!, virtualAddresses: [] }
    assert.equal(isRerouting(), true)
    status.applied = configs[0]!
    assert.equal(isRerouting(), false)
  })

  test('reports its saved endpoints until it has seen its containers, but no saved verdict', () => {
    const { endpoints } = setUp()
    const { network } = setUp({
      savedFacts: {
        endpoints,
        problems: ['old'],
        unattendedPeers: ['h2'],
        silentPeers: ['h3'],
        confirmedDrains: ['a'],
        lacksRouter: true,
      },
    })
    assert.deepEqual(network.facts(undefined), { endpoints, problems: [] })
    assert.deepEqual(network.facts(NOTHING_OBSERVED).endpoints, [])
  })

  test('has its tunnel pending until the router has it and the key is known, unless that is broken', () => {
    const own: { identity?: TunnelIdentity } = {}
    const { network, update, configs, status } = setUp({
      tunnel: { update: () => ({ peers: [] }), identity: () => own.identity, problems: () => [] },
    })
    assert.equal(network.isTunnelPending([]), false)
    update()
    status.applied = configs[0]!
    assert.equal(network.isTunnelPending([]), true)
    own.identity = { publicKey: 'key', port: 7840 }
    assert.equal(network.isTunnelPending([]), false)
    delete status.applied
    assert.equal(network.isTunnelPending([]), true)
    status.problem = 'it does not start'
    assert.equal(network.isTunnelPending([]), false)
  })

  test('confirms a drain only once the router has applied a configuration from after its start', () => {
    let wakes = 0
    const { network, update, configs, status } = setUp({ onDrainChange: () => wakes++ })
    const { sim } = runHost()
    const host = sim.host('h1')
    update()
    status.applied = configs[0]!
    assert.deepEqual(network.routing.awaitedRouters('a'), ['this host'])
    host.endpoints = [drainingEndpoint('a')]
    host.wakeAt = 0
    sim.run(100)
    update({ view: host.view! })
    update({ view: host.view! })
    assert.deepEqual([network.routing.awaitedRouters('a'), wakes], [['h1'], 1])
    assert.equal(network.facts(undefined).confirmedDrains, undefined)
    status.applied = configs[1]!
    assert.deepEqual(network.facts(undefined).confirmedDrains, ['a'])
  })

  test('lacks a router only if that has failed and has no configuration', () => {
    const { network, update, configs, status } = setUp()
    update()
    assert.equal(network.facts(undefined).lacksRouter, undefined)
    status.problem = 'it does not start'
    assert.equal(network.facts(undefined).lacksRouter, true)
    status.applied = configs[0]!
    assert.equal(network.facts(undefined).lacksRouter, undefined)
  })

  test('counts the connections of published ports while the router is down', async () => {
    assert.deepEqual(await setUp().network.routing.usedAddresses(), new Set(['10.0.0.9']))
  })

  test('needs the proxy only with another member, and sets no route before an observation', () => {
    const { update, proxyNeeds } = setUp()
    update({ observed: undefined })
    update()
    update({ memberAddresses: new Map(Object.entries({ a: '10.0.0.1', b: '10.0.0.2' })) })
    assert.deepEqual(proxyNeeds, [false, true])
  })
})
