import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { NodeInfo } from '../../../src/cluster/catalog/node-info.ts'
import { nameServices } from '../../../src/network/dns/names.ts'
import { renderDnsmasqHosts } from '../../../src/network/dns/render-dnsmasq-hosts.ts'
import { createEndpointResolver } from '../../../src/network/endpoints/resolve-endpoints.ts'
import { HOSTILE } from '../../cluster/catalog/random.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'
import { createRandom } from '../../support/random.ts'

/** The lines of all files. */
const lines = (...services: NodeInfo[]) =>
  [...renderDnsmasqHosts(nameServices(services).services).values()].flatMap(splitLines).sort()
const splitLines = (text: string) => text.split('\n').filter(Boolean)
const named = (number: number, name: string, role = 'web') =>
  service(number, { name, role, service: `10.0.0.${number}`, timestamp: `${number}` })
// Bypasses the catalog's validation, to test names that no member may send.
const unvalidated = (number: number, changes: Partial<NodeInfo>): NodeInfo => ({
  ...service(number),
  ...changes,
})

describe('the names of the zone', () => {
  test('are those of the node, its role and the oldest member of the role', () => {
    assert.deepEqual(lines(named(2, 'b'), named(3, 'db-1', 'db'), named(1, 'a')), [
      '10.0.0.1 a.node.serf web.serf oldest.web.serf leader.web.serf',
      '10.0.0.2 b.node.serf web.serf',
      '10.0.0.3 db-1.node.serf db.serf oldest.db.serf leader.db.serf',
    ])
  })

  test('follow the endpoints of a role whose ports are remapped', () => {
    const services = [named(1, 'a'), { ...named(2, 'db-1', 'db'), ports: { '80/tcp': ['8080'] } }]
    const endpoints = createEndpointResolver()(services, new Map())
    const [ip, allIp] = ['db', 'all.db'].map(
      (name) => endpoints.find((endpoint) => endpoint.name === name)?.ip,
    )
    const files = renderDnsmasqHosts(
      nameServices(services).services,
      new Map(endpoints.map((endpoint) => [endpoint.name, endpoint])),
    )
    assert.deepEqual([...files.values()].flatMap(splitLines).sort(), [
      '10.0.0.1 a.node.serf web.serf oldest.web.serf leader.web.serf',
      '10.0.0.1 all.web.serf',
      '10.0.0.2 db-1.node.serf',
      ...[
        `${allIp} all.db.serf`,
        `${allIp} db.serf`,
        `${ip} leader.db.serf`,
        `${ip} oldest.db.serf`,
      ].sort(),
    ])
  })

  test('distinguish nodes of the same name by member id, and resolve the shared name to both', () => {
    assert.deepEqual(lines(named(1, 'twin'), named(2, 'Twin')), [
      '10.0.0.1 web-1.000001.node.serf twin.node.serf web.serf oldest.web.serf leader.web.serf',
      '10.0.0.2 web-2.000002.node.serf twin.node.serf web.serf',
    ])
  })

  test('are lower case, and the older of two roles that differ in case keeps the name', () => {
    const { services } = nameServices([named(1, 'a', 'Web'), named(2, 'b', 'web')])
    assert.deepEqual(
      services.map(({ names }) => names),
      [['a.node.serf', 'web.serf', 'oldest.web.serf', 'leader.web.serf'], ['b.node.serf']],
    )
  })

  test('omit an invalid DNS name, and keep the other names of that service', () => {
    const { services, omitted } = nameServices([
      unvalidated(1, { role: 'my role' }),
      unvalidated(2, { name: 'a..b', id: 'a..b.000002' }),
      unvalidated(3, { name: 'a..b', id: 'a..b.000003', role: 'db' }),
    ])
    assert.deepEqual(
      services.map(({ names }) => names),
      [
        ['web-1.node.serf'],
        ['web.serf', 'oldest.web.serf', 'leader.web.serf'],
        ['db.serf', 'oldest.db.serf', 'leader.db.serf'],
      ],
    )
    // The hosts output warns about the role.
    assert.deepEqual(omitted, [{ name: 'a..b', reason: 'not a DNS name' }])
  })

  test('share one file per address, since dnsmasq loses a duplicate with its first file', () => {
    // Like nodes that advertise the address of their host.
    const onHost = Array.from({ length: 20 }, (_, i) =>
      service(i + 1, { name: `web-${i}`, service: '192.0.2.1' }),
    )
    const files = renderDnsmasqHosts(nameServices(onHost).services)
    assert.deepEqual(
      [...files.values()].map((text) => splitLines(text).length),
      [20],
    )
  })

  test('omit a role that has no endpoint yet, but not its nodes', () => {
    const services = [service(1, { role: 'web', name: 'a' })]
    const files = renderDnsmasqHosts(nameServices(services).services, new Map())
    assert.match([...files.values()].join(''), /^\S+ a\.node\.serf\n$/)
  })

  test('give `oldest.node.serf` to a node named oldest', () => {
    assert.deepEqual(lines(named(1, 'oldest', 'db'), named(2, 'b', 'node')), [
      '10.0.0.1 oldest.node.serf db.serf oldest.db.serf leader.db.serf',
      '10.0.0.2 b.node.serf node.serf leader.node.serf',
    ])
  })

  test('yield only well-formed lines, whatever members send', () => {
    const { pick, times, below } = createRandom(4)
    for (let round = 0; round < 500; round++) {
      const services = times(6, () =>
        unvalidated(1 + below(9), { role: pick(HOSTILE), name: pick(HOSTILE), id: pick(HOSTILE) }),
      )
      for (const file of renderDnsmasqHosts(nameServices(services).services).values()) {
        assert.match(file, /^(\d+\.\d+\.\d+\.\d+( [a-z0-9_.-]+\.serf)+\n)+$/)
      }
    }
  })
})
