import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { NodeInfo } from '../../../src/cluster/catalog/node-info.ts'
import type { Endpoint } from '../../../src/network/endpoints/endpoint.ts'
import {
  endpointsUntilProxyUpdate,
  endpointsWithoutProxy,
} from '../../../src/network/endpoints/fallback-endpoints.ts'
import type { MemberLocation } from '../../../src/network/endpoints/member-locations.ts'
import { createEndpointResolver } from '../../../src/network/endpoints/resolve-endpoints.ts'
import { findUnreachablePorts } from '../../../src/network/endpoints/unreachable-ports.ts'
import { assignVirtualAddresses } from '../../../src/network/endpoints/virtual-addresses.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'

const findWays = (...args: Parameters<ReturnType<typeof createEndpointResolver>>) =>
  createEndpointResolver()(...args)
const db = (number: number, ports = '', role = 'db'): NodeInfo => {
  const ip = `10.0.0.${number}`
  return service(number, { role, ip, service: ip, timestamp: `${number}`, ports })
}
const placesOf = (services: NodeInfo[], place: Partial<MemberLocation>) =>
  new Map(services.map(({ id }) => [id, { nodePorts: new Set(['7946']), ...place }]))
const wayOf = (
  name: string,
  services: NodeInfo[],
  place: Partial<MemberLocation> = {},
): Endpoint => {
  const found = findWays(services, placesOf(services, place)).find((one) => one.name === name)
  assert.ok(found)
  return found
}
const targetsOf = (way: Endpoint, port: number) =>
  (way.ports.get(port) ?? way.backends).map((one) => `${one.ip}:${one.port ?? port}`)

describe('the way to a role', () => {
  test('is direct where each port has its own number', () => {
    for (const ports of ['', '5432t5432', '53u53', '5432t5432|7956t7946']) {
      assert.equal(wayOf('db', [db(1, ports)]).ip, '10.0.0.1', ports)
    }
  })

  test('is also there by the name of a node whose programs are called by that, and leads to it alone', () => {
    const three = [db(1), db(2), db(3)]
    const places = placesOf(three, { proxyPort: 7840, isNamed: true })
    places.set(three[2]!.id, { nodePorts: new Set(), proxyPort: 7840 })
    const endpoints = findWays(three, places).filter(({ name }) => name.endsWith('.node.serf'))
    assert.deepEqual(
      endpoints.map((way) => [way.name, ...targetsOf(way, 6379)]),
      three.slice(0, 2).map(({ name, serf_ip }) => [`${name}.node.serf`, `${serf_ip}:7840`]),
    )
  })

  test('is direct to the address on a network that both are on, where the host does not have all ports', () => {
    assert.equal(wayOf('db', [db(1)], { sharedAddress: '172.17.0.5' }).ip, '10.0.0.1')
    assert.equal(
      wayOf('db', [db(1)], { sharedAddress: '172.17.0.5', proxyPort: 7840 }).ip,
      '172.17.0.5',
    )
  })

  test('goes by the own forwarder to a port that is published under another number', () => {
    const way = wayOf('db', [db(1, '5432t32770')])
    assert.match(way.ip, /^127\.77\./)
    assert.deepEqual(targetsOf(way, 5432), ['10.0.0.1:32770'])
  })

  test('is also right for those who use the number that the host has', () => {
    for (const place of [{}, { sharedAddress: '172.17.0.5' }, { proxyPort: 7840 }]) {
      const way = wayOf('db', [db(1, '5432t15432')], place)
      assert.deepEqual([way.isProxied, ...targetsOf(way, 15432)], [true, '10.0.0.1:15432'])
    }
  })

  test('goes to the forwarder of a node that has one', () => {
    const way = wayOf('db', [db(1, '80t80')], { proxyPort: 7840 })
    // A published port is reached as it is.
    assert.deepEqual(
      [...targetsOf(way, 5432), ...targetsOf(way, 80)],
      ['10.0.0.1:7840', '10.0.0.1:80'],
    )
  })

  test('stays direct where a UDP port is reached that way, which no forwarder has', () => {
    assert.equal(wayOf('db', [db(1, '53u53')], { proxyPort: 7840 }).ip, '10.0.0.1')
  })

  test('is direct to an address that the user chose, whatever else is known of the node', () => {
    const chosen = { ...db(1), service_ip: '192.0.2.1' }
    assert.equal(
      wayOf('db', [chosen], { sharedAddress: '172.17.0.5', proxyPort: 7840 }).ip,
      '192.0.2.1',
    )
  })

  test('leads to the oldest member, and that to all of a role to each of them', () => {
    const all = [db(2), db(1), db(3)]
    assert.equal(wayOf('db', all).ip, '10.0.0.1')
    const way = wayOf('all.db', all)
    assert.deepEqual(
      way.backends.map(({ ip }) => ip),
      ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
    )
    assert.deepEqual([way.isProxied, wayOf('all.db', [db(1)]).ip], [true, '10.0.0.1'])
  })

  test('leads to the one that claims to lead, under a name that is there only then', () => {
    const all = [db(1), db(2), db(3)]
    const places = new Map(
      all.map(({ id }, at) => [
        id,
        { nodePorts: new Set<string>(), ...(at > 0 && { leaderEpoch: at }) },
      ]),
    )
    const leader = findWays(all, places).find(({ name }) => name === 'leader.db')
    assert.equal(leader?.ip, '10.0.0.3')
    const names = findWays(all, placesOf(all, {})).map(({ name }) => name)
    assert.deepEqual(names, ['db', 'all.db'])
  })

  test('stays as it was while the forwarder is prepared, unless a member has gone', () => {
    const [alone, both] = [[db(1)], [db(1), db(2)]]
    const before = new Map(findWays(alone, placesOf(alone, {})).map((way) => [way.name, way]))
    const next = findWays(both, placesOf(both, {}))
    const all = (endpoints: readonly Endpoint[]) =>
      endpoints.find(({ name }) => name === 'all.db')?.ip
    assert.match(all(next) ?? '', /^127\.77\./)
    assert.equal(all(endpointsUntilProxyUpdate(next, before, both)), '10.0.0.1')
    const others = [db(2), db(3)]
    assert.equal(
      all(endpointsUntilProxyUpdate(findWays(others, placesOf(others, {})), before, others)),
      undefined,
    )
  })

  test('has no gap when it moves from a member that is reached directly to one that is not', () => {
    const [both, left] = [[db(1), db(2, '5432t32770')], [db(2, '5432t32770')]]
    const before = new Map(findWays(both, placesOf(both, {})).map((way) => [way.name, way]))
    const [next] = endpointsUntilProxyUpdate(findWays(left, placesOf(left, {})), before, left)
    assert.deepEqual(
      [before.get('db')?.isProxied, next?.name, next?.isProxied],
      [false, 'db', true],
    )
  })

  test('of a new role is not there before the name of all its members is', () => {
    const both = [db(1), db(2)]
    assert.deepEqual(
      endpointsUntilProxyUpdate(findWays(both, placesOf(both, {})), new Map(), both),
      [],
    )
  })

  test('is the same object until something about it changes', () => {
    const [one, other] = [db(1), db(2, '', 'web')]
    const places = placesOf([one, other], {})
    const find = createEndpointResolver()
    const before = find([one, other], places)
    assert.equal(find([one, other], new Map(places)), before)
    const after = find([one, db(2, '80t8080', 'web')], places)
    assert.deepEqual(
      after.map((way, at) => way === before[at]),
      [true, true, false, false],
    )
  })

  test('says whether the address of the service has all ports', () => {
    assert.equal(wayOf('db', [db(1, '80t80')]).isAtServiceIp, true)
    assert.equal(wayOf('db', [db(1, '80t8080')]).isAtServiceIp, false)
    assert.equal(wayOf('db', [db(1, '80t80')], { proxyPort: 7840 }).isAtServiceIp, false)
    assert.deepEqual(
      [wayOf('all.db', [db(1), db(2)]), wayOf('all.db', [db(1), db(2, '80t8080')])].map(
        ({ isAtServiceIp }) => isAtServiceIp,
      ),
      [true, false],
    )
  })

  test('is none for a role that is no host name', () => {
    assert.deepEqual(findWays([{ ...db(1), role: 'my role' }], new Map()), [])
  })

  test('leads to the address of the service where no forwarder runs, and to all members nowhere', () => {
    const all = [db(1, '5432t32770'), db(2)]
    const endpoints = endpointsWithoutProxy(all, findWays(all, placesOf(all, {})))
    assert.deepEqual(
      endpoints.map(({ name, ip }) => [name, ip]),
      [['db', '10.0.0.1']],
    )
  })
})

describe('ports to which a name does not lead', () => {
  const problemOf = (ports: string, place: Partial<MemberLocation> = {}, forwards = true) => {
    const services = [db(1, ports)]
    const places = placesOf(services, place)
    const endpoints = findWays(services, places)
    return findUnreachablePorts(
      services,
      forwards ? endpoints : endpointsWithoutProxy(services, endpoints),
      places,
    ).get('db')
  }

  test('are named with what to do', () => {
    assert.match(problemOf('514u32771') ?? '', /port 514\/udp of .*-p 514:514\/udp$/)
    assert.match(problemOf('5432t32770', {}, false) ?? '', /port 5432\/tcp of .*5432:5432\/tcp$/)
    assert.match(problemOf('53u53', { proxyPort: 7840 }) ?? '', /only the published ports/)
  })

  test('are none where the forwarder or the network leads to them', () => {
    assert.equal(problemOf('5432t32770'), undefined)
    assert.equal(problemOf('514u32771', { sharedAddress: '172.17.0.5' }), undefined)
    assert.equal(problemOf('53u53'), undefined)
  })
})

test('each name has an address of its own, and keeps it whoever else comes', () => {
  const names = Array.from({ length: 500 }, (_, at) => `role-${at}`)
  const all = assignVirtualAddresses(names)
  assert.equal(new Set(all.values()).size, 500)
  const moved = names.filter((name) => assignVirtualAddresses([name]).get(name) !== all.get(name))
  assert.ok(moved.length <= 5, `${moved.length} moved`)
})
