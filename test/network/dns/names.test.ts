import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { NodeInfo } from '../../../src/cluster/catalog/node-info.ts'
import { nameServices } from '../../../src/network/dns/names.ts'
import { renderDnsmasqHosts } from '../../../src/network/dns/render-dnsmasq-hosts.ts'
import { createEndpointResolver } from '../../../src/network/endpoints/resolve-endpoints.ts'
import { createRandom, HOSTILE } from '../../cluster/catalog/random.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'

/** The lines of all files. */
const lines = (...services: NodeInfo[]) =>
  [...renderDnsmasqHosts(nameServices(services).services).values()].flatMap(linesOf).sort()
const linesOf = (text: string) => text.split('\n').filter(Boolean)
const named = (number: number, name: string, role = 'web') =>
  service(number, { name, role, service: `10.0.0.${number}`, timestamp: `${number}` })
// A name that no member may send is no name here either.
const odd = (number: number, changes: Partial<NodeInfo>): NodeInfo => ({
  ...service(number),
  ...changes,
})

describe('the names of the zone', () => {
  test('are the node, its role, and the oldest of the role, each role oldest first', () => {
    assert.deepEqual(lines(named(2, 'b'), named(3, 'db-1', 'db'), named(1, 'a')), [
      '10.0.0.1 a.node.serf web.serf oldest.web.serf leader.web.serf',
      '10.0.0.2 b.node.serf web.serf',
      '10.0.0.3 db-1.node.serf db.serf oldest.db.serf leader.db.serf',
    ])
  })

  test('of a role lead as its ways do where the addresses do not have all ports', () => {
    const services = [named(1, 'a'), { ...named(2, 'db-1', 'db'), ports: { '80/tcp': ['8080'] } }]
    const endpoints = createEndpointResolver()(services, new Map())
    const [ip, all] = ['db', 'all.db'].map((name) => endpoints.find((way) => way.name === name)?.ip)
    const files = renderDnsmasqHosts(
      nameServices(services).services,
      new Map(endpoints.map((way) => [way.name, way])),
    )
    assert.deepEqual([...files.values()].flatMap(linesOf).sort(), [
      '10.0.0.1 a.node.serf web.serf oldest.web.serf leader.web.serf',
      '10.0.0.1 all.web.serf',
      '10.0.0.2 db-1.node.serf',
      ...[
        `${all} all.db.serf`,
        `${all} db.serf`,
        `${ip} leader.db.serf`,
        `${ip} oldest.db.serf`,
      ].sort(),
    ])
  })

  test('tell nodes of one name apart by their member names, and lead to all by the name', () => {
    assert.deepEqual(lines(named(1, 'twin'), named(2, 'Twin')), [
      '10.0.0.1 web-1.000001.node.serf twin.node.serf web.serf oldest.web.serf leader.web.serf',
      '10.0.0.2 web-2.000002.node.serf twin.node.serf web.serf',
    ])
  })

  test('are lower case, and of roles that differ in case the first keeps the name', () => {
    const { services } = nameServices([named(1, 'a', 'Web'), named(2, 'b', 'web')])
    assert.deepEqual(
      services.map(({ names }) => names),
      [['a.node.serf', 'web.serf', 'oldest.web.serf', 'leader.web.serf'], ['b.node.serf']],
    )
  })

  test('leave out what is no DNS name, and keep the rest of that service', () => {
    const { services, leftOut } = nameServices([
      odd(1, { role: 'my role' }),
      odd(2, { name: 'a..b', id: 'a..b.000002' }),
      odd(3, { name: 'a..b', id: 'a..b.000003', role: 'db' }),
    ])
    assert.deepEqual(
      services.map(({ names }) => names),
      [
        ['web-1.node.serf'],
        ['web.serf', 'oldest.web.serf', 'leader.web.serf'],
        ['db.serf', 'oldest.db.serf', 'leader.db.serf'],
      ],
    )
    // Not the role: of that the hosts file's surface warns.
    assert.deepEqual(leftOut, [{ name: 'a..b', reason: 'not a DNS name' }])
  })

  test('of one address are in one file: dnsmasq would lose what two have when one loses it', () => {
    // As nodes are that are reached at the address of their host.
    const onHost = Array.from({ length: 20 }, (_, at) =>
      service(at + 1, { name: `web-${at}`, service: '192.0.2.1' }),
    )
    const files = renderDnsmasqHosts(nameServices(onHost).services)
    assert.deepEqual(
      [...files.values()].map((text) => linesOf(text).length),
      [20],
    )
  })

  test('have no role that leads nowhere yet, and its nodes all the same', () => {
    const services = [service(1, { role: 'web', name: 'a' })]
    const files = renderDnsmasqHosts(nameServices(services).services, new Map())
    assert.match([...files.values()].join(''), /^\S+ a\.node\.serf\n$/)
  })

  test('leave `oldest.node.serf` to the node called oldest', () => {
    assert.deepEqual(lines(named(1, 'oldest', 'db'), named(2, 'b', 'node')), [
      '10.0.0.1 oldest.node.serf db.serf oldest.db.serf leader.db.serf',
      '10.0.0.2 b.node.serf node.serf leader.node.serf',
    ])
  })

  test('have no line but of an address and names of the zone, whatever members send', () => {
    const { pick, times, below } = createRandom(4)
    for (let round = 0; round < 500; round++) {
      const services = times(6, () =>
        odd(1 + below(9), { role: pick(HOSTILE), name: pick(HOSTILE), id: pick(HOSTILE) }),
      )
      for (const file of renderDnsmasqHosts(nameServices(services).services).values()) {
        assert.match(file, /^(\d+\.\d+\.\d+\.\d+( [a-z0-9_.-]+\.serf)+\n)+$/)
      }
    }
  })
})
