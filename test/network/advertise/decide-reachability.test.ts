import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  decideReachability,
  type ReachabilityDecision,
  type ReachabilityFacts,
} from '../../../src/network/advertise/decide-reachability.ts'
import type { AttachedNetwork } from '../../../src/network/advertise/networks.ts'

const BRIDGE: AttachedNetwork = {
  name: 'bridge',
  driver: 'bridge',
  internal: false,
  ip: '172.17.0.2',
  prefix: 16,
}

type FactOverrides = Partial<Omit<ReachabilityFacts, 'container'>> & {
  networks?: readonly AttachedNetwork[]
  published?: NonNullable<ReachabilityFacts['container']>['published']
}

const decide = ({
  networks = [BRIDGE],
  published = {},
  ...rest
}: FactOverrides = {}): ReachabilityDecision =>
  decideReachability({
    configured: {},
    listen: { gossip: 7946, peer: 7947 },
    container: { networks, published },
    address: '172.17.0.2',
    seeds: [],
    hasForeignSerfIp: false,
    neighbors: [],
    ports: [],
    ...rest,
  })

const binding = (HostPort: string, HostIp = '0.0.0.0') => [{ HostIp, HostPort }]
const gossipAt = (port: string, ip?: string) => ({
  '7946/tcp': binding(port, ip),
  '7946/udp': binding(port, ip),
})
const relayed = ({ relay }: ReachabilityDecision): string[] =>
  (relay?.ports ?? []).map(({ container, protocol }) => `${container}/${protocol}`)
/** A node that shares no network with this one. */
const DB = { name: 'db', networks: ['shop'], reach: 'engine' as const }
const NODE_PORTS = ['7946/tcp', '7946/udp', '7947/tcp']

describe('a node with no reason to involve other hosts', () => {
  test('is reachable on its engine, at its own address', () => {
    assert.deepEqual(decide(), {
      reach: 'engine',
      why: 'no other host is involved',
      at: 'own',
      serf_ip: '172.17.0.2',
      serf_port: 7946,
      peer_port: 7947,
      warnings: [],
    })
  })

  test('stays on its engine with a seed on its own network, including the gateway used in 2015', () => {
    for (const seed of ['172.17.0.9', '172.17.0.1', '127.0.0.1', '::1']) {
      assert.equal(decide({ seeds: [seed] }).reach, 'engine', seed)
    }
  })

  test('stays on its engine when gossip is published on loopback only', () => {
    assert.equal(decide({ published: gossipAt('7946', '127.0.0.1') }).reach, 'engine')
  })

  test('advertises SERF_IP and SERF_PORT unchanged', () => {
    const { reach, serf_ip, serf_port, relay } = decide({
      configured: { serf_ip: '203.0.113.7', serf_port: 9000 },
      listen: { gossip: 9000, peer: 7947 },
    })
    assert.deepEqual([reach, serf_ip, serf_port, relay], ['engine', '203.0.113.7', 9000, undefined])
  })
})

describe('a node is reachable from other hosts', () => {
  test('when a seed is outside of its networks, with a relay that publishes every port', () => {
    const decision = decide({
      seeds: ['172.17.0.9', '10.0.0.5'],
      ports: [{ container: 80, protocol: 'tcp', host: 8080 }],
    })
    assert.equal(decision.reach, 'hosts')
    assert.equal(decision.at, 'host')
    assert.equal(decision.why, "10.0.0.5 is outside of this node's networks")
    assert.deepEqual(
      [decision.serf_ip, decision.serf_port, decision.peer_port],
      Array(3).fill(undefined),
    )
    assert.equal(decision.relay?.network, 'bridge')
    assert.deepEqual(relayed(decision), [...NODE_PORTS, '80/tcp'])
  })

  test('when the user asks for it, and when a neighbor is', () => {
    assert.equal(decide({ configured: { reach: 'hosts' } }).reach, 'hosts')
    assert.equal(decide({ neighbors: [{ ...DB, reach: 'hosts' }] }).reach, 'hosts')
  })

  test('when a neighbor is on another Docker network', () => {
    const decision = decide({ neighbors: [DB] })
    assert.deepEqual(
      [decision.reach, decision.at, relayed(decision)],
      ['hosts', 'host', NODE_PORTS],
    )
    assert.equal(decision.why, 'db is on another Docker network')
  })

  test('when only SERF_IP is set, to an address that is not its own', () => {
    const configured = { serf_ip: '10.8.0.5' }
    const decision = decide({ configured, hasForeignSerfIp: true })
    assert.deepEqual([decision.reach, decision.serf_ip], ['hosts', '10.8.0.5'])
    assert.deepEqual(relayed(decision), NODE_PORTS)
  })

  test('except when the user asks for `engine`, which overrides everything else', () => {
    const decision = decide({
      configured: { reach: 'engine' },
      published: gossipAt('7946'),
      seeds: ['10.0.0.5'],
      neighbors: [DB],
    })
    assert.deepEqual(
      [decision.reach, decision.serf_ip, decision.relay],
      ['engine', '172.17.0.2', undefined],
    )
    assert.match(
      decision.warnings[0] ?? '',
      /^db is on another Docker network.*SERFNODE_REACH=engine/,
    )
  })

  test('when gossip is published, with a relay for only the missing ports', () => {
    const decision = decide({
      published: { ...gossipAt('7950'), '80/tcp': binding('80'), '443/tcp': null },
      ports: [
        { container: 80, protocol: 'tcp' },
        { container: 443, protocol: 'tcp' },
      ],
    })
    assert.deepEqual(
      [decision.reach, decision.serf_port, decision.serf_ip],
      ['hosts', 7950, undefined],
    )
    assert.deepEqual(relayed(decision), ['7947/tcp', '443/tcp'])
    assert.deepEqual(decision.warnings, [])
  })

  test('without a relay when every port is published', () => {
    const published = { ...gossipAt('7950'), '7947/tcp': binding('7951') }
    const decision = decide({ published })
    assert.deepEqual([decision.serf_port, decision.peer_port], [7950, 7951])
    assert.equal(decision.relay, undefined)
    assert.equal('relay' in decide({ published, listen: { gossip: 7946 } }), false)
  })

  test('at the specific host address on which gossip is published', () => {
    assert.equal(decide({ published: gossipAt('7946', '10.0.0.5') }).serf_ip, '10.0.0.5')
  })

  test('through a relay when TCP and UDP have different host ports, as with -P', () => {
    const published = {
      '7946/tcp': binding('49153'),
      '7946/udp': binding('49154'),
      '7947/tcp': binding('49155'),
    }
    const decision = decide({ published })
    assert.deepEqual(relayed(decision), ['7946/tcp', '7946/udp'])
    assert.equal(decision.peer_port, 49155)
    assert.match(decision.warnings[0] ?? '', /49153\/tcp and 49154\/udp only/)
    const equal = decide({ published: { ...published, '7946/udp': binding('49153') } })
    assert.deepEqual([relayed(equal), equal.serf_port], [[], 49153])
  })

  test('at SERF_IP and SERF_PORT when they are set', () => {
    const configured = { serf_ip: '203.0.113.7', serf_port: 7946 }
    const decision = decide({ configured, published: gossipAt('7950') })
    assert.deepEqual([decision.serf_ip, decision.serf_port], ['203.0.113.7', 7946])
    const gossipPort = decide({ configured, seeds: ['10.0.0.5'] }).relay?.ports[0]
    assert.deepEqual([gossipPort?.host, gossipPort?.fixed], [7946, true])
  })

  test('at its own address and without a relay on a multi-host network', () => {
    const addresses: Record<string, string> = {
      host: '',
      overlay: '10.0.1.5',
      macvlan: '192.168.1.9',
    }
    for (const [driver, ip] of Object.entries(addresses)) {
      const decision = decide({
        networks: [{ ...BRIDGE, name: 'mine', driver, ip }],
        address: '10.0.0.5',
        seeds: ['10.0.0.7'],
        ports: [{ container: 80, protocol: 'tcp' }],
      })
      assert.equal(decision.reach, 'hosts', driver)
      assert.equal(decision.serf_ip, ip || '10.0.0.5', driver)
      assert.deepEqual(
        [decision.at, decision.serf_port, decision.relay],
        ['own', 7946, undefined],
        driver,
      )
    }
  })
})

describe('when ports cannot be published', () => {
  test('a node without a usable bridge network stays on its engine, with a warning', () => {
    for (const networks of [[], [{ ...BRIDGE, internal: true }]]) {
      const decision = decide({ networks, seeds: ['10.0.0.5'] })
      assert.deepEqual([decision.reach, decision.serf_ip], ['engine', '172.17.0.2'])
      assert.match(decision.warnings[0] ?? '', /cannot be published for other hosts/)
    }
  })

  test('a node without a Docker socket warns, unless SERF_IP is set', () => {
    const facts: ReachabilityFacts = {
      configured: { reach: 'hosts' },
      listen: { gossip: 7946 },
      address: '172.17.0.2',
      seeds: [],
      hasForeignSerfIp: true,
      neighbors: [],
      ports: [],
    }
    const decision = decideReachability(facts)
    assert.deepEqual(
      [decision.reach, decision.at, decision.serf_ip],
      ['engine', 'own', '172.17.0.2'],
    )
    assert.match(decision.warnings[0] ?? '', /without a Docker socket/)
    const advertised = decideReachability({
      ...facts,
      configured: { reach: 'hosts', serf_ip: '10.0.0.5' },
    })
    assert.deepEqual([advertised.serf_ip, advertised.warnings], ['10.0.0.5', []])
  })
})
