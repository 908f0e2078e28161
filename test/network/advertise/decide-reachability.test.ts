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

type Change = Partial<Omit<ReachabilityFacts, 'container'>> & {
  networks?: readonly AttachedNetwork[]
  published?: NonNullable<ReachabilityFacts['container']>['published']
}

const decided = ({
  networks = [BRIDGE],
  published = {},
  ...rest
}: Change = {}): ReachabilityDecision =>
  decideReachability({
    given: {},
    listen: { gossip: 7946, peer: 7947 },
    container: { networks, published },
    address: '172.17.0.2',
    seeds: [],
    isToldElsewhere: false,
    neighbors: [],
    ports: [],
    ...rest,
  })

const at = (HostPort: string, HostIp = '0.0.0.0') => [{ HostIp, HostPort }]
const gossipAt = (port: string, ip?: string) => ({
  '7946/tcp': at(port, ip),
  '7946/udp': at(port, ip),
})
const relayed = ({ relay }: ReachabilityDecision): string[] =>
  (relay?.ports ?? []).map(({ container, protocol }) => `${container}/${protocol}`)
/** A node that shares no network with this one. */
const DB = { name: 'db', networks: ['shop'], reach: 'engine' as const }
const OWN_PORTS = ['7946/tcp', '7946/udp', '7947/tcp']

describe('a node of which nothing more is asked', () => {
  test('is reached on its engine, at its own address', () => {
    assert.deepEqual(decided(), {
      reach: 'engine',
      why: 'nothing leads to other hosts',
      at: 'own',
      serf_ip: '172.17.0.2',
      serf_port: 7946,
      peer_port: 7947,
      warnings: [],
    })
  })

  test('stays so with a seed on its own network, the gateway of 2015 among them', () => {
    for (const seed of ['172.17.0.9', '172.17.0.1', '127.0.0.1', '::1']) {
      assert.equal(decided({ seeds: [seed] }).reach, 'engine', seed)
    }
  })

  test('stays so when gossip is published for the host alone', () => {
    assert.equal(decided({ published: gossipAt('7946', '127.0.0.1') }).reach, 'engine')
  })

  test('tells SERF_IP and SERF_PORT as they are', () => {
    const { reach, serf_ip, serf_port, relay } = decided({
      given: { serf_ip: '203.0.113.7', serf_port: 9000 },
      listen: { gossip: 9000, peer: 7947 },
    })
    assert.deepEqual([reach, serf_ip, serf_port, relay], ['engine', '203.0.113.7', 9000, undefined])
  })
})

describe('a node is reached from other hosts', () => {
  test('when a seed is outside of its networks: then a relay publishes all', () => {
    const found = decided({
      seeds: ['172.17.0.9', '10.0.0.5'],
      ports: [{ container: 80, protocol: 'tcp', host: 8080 }],
    })
    assert.equal(found.reach, 'hosts')
    assert.equal(found.at, 'host')
    assert.equal(found.why, "10.0.0.5 is outside of this node's networks")
    assert.deepEqual([found.serf_ip, found.serf_port, found.peer_port], Array(3).fill(undefined))
    assert.equal(found.relay?.network, 'bridge')
    assert.deepEqual(relayed(found), [...OWN_PORTS, '80/tcp'])
  })

  test('when it is asked for, and when a node beside it is', () => {
    assert.equal(decided({ given: { reach: 'hosts' } }).reach, 'hosts')
    assert.equal(decided({ neighbors: [{ ...DB, reach: 'hosts' }] }).reach, 'hosts')
  })

  test('when a node beside it is on another Docker network', () => {
    const found = decided({ neighbors: [DB] })
    assert.deepEqual([found.reach, found.at, relayed(found)], ['hosts', 'host', OWN_PORTS])
    assert.equal(found.why, 'db is on another Docker network')
  })

  test('when SERF_IP alone is given and is not its own', () => {
    const given = { serf_ip: '10.8.0.5' }
    const found = decided({ given, isToldElsewhere: true })
    assert.deepEqual([found.reach, found.serf_ip], ['hosts', '10.8.0.5'])
    assert.deepEqual(relayed(found), OWN_PORTS)
  })

  test('not when `engine` is asked for, whatever else says so', () => {
    const found = decided({
      given: { reach: 'engine' },
      published: gossipAt('7946'),
      seeds: ['10.0.0.5'],
      neighbors: [DB],
    })
    assert.deepEqual([found.reach, found.serf_ip, found.relay], ['engine', '172.17.0.2', undefined])
    assert.match(found.warnings[0] ?? '', /^db is on another Docker network.*SERFNODE_REACH=engine/)
  })

  test('when gossip is published, at the port of the host; only what is missing is relayed', () => {
    const found = decided({
      published: { ...gossipAt('7950'), '80/tcp': at('80'), '443/tcp': null },
      ports: [
        { container: 80, protocol: 'tcp' },
        { container: 443, protocol: 'tcp' },
      ],
    })
    assert.deepEqual([found.reach, found.serf_port, found.serf_ip], ['hosts', 7950, undefined])
    assert.deepEqual(relayed(found), ['7947/tcp', '443/tcp'])
    assert.deepEqual(found.warnings, [])
  })

  test('without any relay when all is published', () => {
    const published = { ...gossipAt('7950'), '7947/tcp': at('7951') }
    const found = decided({ published })
    assert.deepEqual([found.serf_port, found.peer_port], [7950, 7951])
    assert.equal(found.relay, undefined)
    assert.equal('relay' in decided({ published, listen: { gossip: 7946 } }), false)
  })

  test('at the one address of the host at which gossip is published', () => {
    assert.equal(decided({ published: gossipAt('7946', '10.0.0.5') }).serf_ip, '10.0.0.5')
  })

  test('by a relay too when TCP and UDP got different ports, as -P gives them', () => {
    const published = {
      '7946/tcp': at('49153'),
      '7946/udp': at('49154'),
      '7947/tcp': at('49155'),
    }
    const found = decided({ published })
    assert.deepEqual(relayed(found), ['7946/tcp', '7946/udp'])
    assert.equal(found.peer_port, 49155)
    assert.match(found.warnings[0] ?? '', /49153\/tcp and 49154\/udp only/)
    const equal = decided({ published: { ...published, '7946/udp': at('49153') } })
    assert.deepEqual([relayed(equal), equal.serf_port], [[], 49153])
  })

  test('at SERF_IP and SERF_PORT when they are given', () => {
    const given = { serf_ip: '203.0.113.7', serf_port: 7946 }
    const found = decided({ given, published: gossipAt('7950') })
    assert.deepEqual([found.serf_ip, found.serf_port], ['203.0.113.7', 7946])
    const wanted = decided({ given, seeds: ['10.0.0.5'] }).relay?.ports[0]
    assert.deepEqual([wanted?.host, wanted?.fixed], [7946, true])
  })

  test('by its own address on networks that lead there, and no relay', () => {
    const own: Record<string, string> = { host: '', overlay: '10.0.1.5', macvlan: '192.168.1.9' }
    for (const [driver, ip] of Object.entries(own)) {
      const found = decided({
        networks: [{ ...BRIDGE, name: 'mine', driver, ip }],
        address: '10.0.0.5',
        seeds: ['10.0.0.7'],
        ports: [{ container: 80, protocol: 'tcp' }],
      })
      assert.equal(found.reach, 'hosts', driver)
      assert.equal(found.serf_ip, ip || '10.0.0.5', driver)
      assert.deepEqual([found.at, found.serf_port, found.relay], ['own', 7946, undefined], driver)
    }
  })
})

describe('what cannot be published', () => {
  test('leaves a node without a bridge network of its own on its engine, and says so', () => {
    for (const networks of [[], [{ ...BRIDGE, internal: true }]]) {
      const found = decided({ networks, seeds: ['10.0.0.5'] })
      assert.deepEqual([found.reach, found.serf_ip], ['engine', '172.17.0.2'])
      assert.match(found.warnings[0] ?? '', /cannot be published for other hosts/)
    }
  })

  test('is said of a node without a socket, unless it was told its address', () => {
    const facts: ReachabilityFacts = {
      given: { reach: 'hosts' },
      listen: { gossip: 7946 },
      address: '172.17.0.2',
      seeds: [],
      isToldElsewhere: true,
      neighbors: [],
      ports: [],
    }
    const found = decideReachability(facts)
    assert.deepEqual([found.reach, found.at, found.serf_ip], ['engine', 'own', '172.17.0.2'])
    assert.match(found.warnings[0] ?? '', /without a Docker socket/)
    const advertised = decideReachability({
      ...facts,
      given: { reach: 'hosts', serf_ip: '10.0.0.5' },
    })
    assert.deepEqual([advertised.serf_ip, advertised.warnings], ['10.0.0.5', []])
  })
})
