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

const resolve = (...args: Parameters<ReturnType<typeof createEndpointResolver>>) =>
  createEndpointResolver()(...args)
const db = (number: number, ports = '', role = 'db'): NodeInfo => {
  const ip = `10.0.0.${number}`
  return service(number, { role, ip, service: ip, timestamp: `${number}`, ports })
}
const locationsFor = (services: NodeInfo[], location: Partial<MemberLocation>) =>
  new Map(services.map(({ id }) => [id, { nodePorts: new Set(['7946']), ...location }]))
const endpointFor = (
  name: string,
  services: NodeInfo[],
  location: Partial<MemberLocation> = {},
): Endpoint => {
  const match = resolve(services, locationsFor(services, location)).find(
    (candidate) => candidate.name === name,
  )
  assert.ok(match)
  return match
}
const backendsAt = (endpoint: Endpoint, port: number) =>
  (endpoint.ports.get(port) ?? endpoint.backends).map(
    (backend) => `${backend.ip}:${backend.port ?? port}`,
  )

describe('the endpoint of a role', () => {
  test('is direct when no port is remapped', () => {
    for (const ports of ['', '5432t5432', '53u53', '5432t5432|7956t7946']) {
      assert.equal(endpointFor('db', [db(1, ports)]).ip, '10.0.0.1', ports)
    }
  })

  test('has a sibling for each node that is addressed by name, which reaches only that node', () => {
    const three = [db(1), db(2), db(3)]
    const locations = locationsFor(three, { proxyPort: 7840, isNamed: true })
    locations.set(three[2]!.id, { nodePorts: new Set(), proxyPort: 7840 })
    const endpoints = resolve(three, locations).filter(({ name }) => name.endsWith('.node.serf'))
    assert.deepEqual(
      endpoints.map((endpoint) => [endpoint.name, ...backendsAt(endpoint, 6379)]),
      three.slice(0, 2).map(({ name, serf_ip }) => [`${name}.node.serf`, `${serf_ip}:7840`]),
    )
  })

  test('uses the address on a shared network when the host does not publish every port', () => {
    assert.equal(endpointFor('db', [db(1)], { sharedAddress: '172.17.0.5' }).ip, '10.0.0.1')
    assert.equal(
      endpointFor('db', [db(1)], { sharedAddress: '172.17.0.5', proxyPort: 7840 }).ip,
      '172.17.0.5',
    )
  })

  test('goes through the local proxy to a remapped port', () => {
    const endpoint = endpointFor('db', [db(1, '5432t32770')])
    assert.match(endpoint.ip, /^127\.77\./)
    assert.deepEqual(backendsAt(endpoint, 5432), ['10.0.0.1:32770'])
  })

  test('also works for a client that uses the published port number', () => {
    for (const location of [{}, { sharedAddress: '172.17.0.5' }, { proxyPort: 7840 }]) {
      const endpoint = endpointFor('db', [db(1, '5432t15432')], location)
      assert.deepEqual(
        [endpoint.isProxied, ...backendsAt(endpoint, 15432)],
        [true, '10.0.0.1:15432'],
      )
    }
  })

  test('goes through the proxy of a node that has one', () => {
    const endpoint = endpointFor('db', [db(1, '80t80')], { proxyPort: 7840 })
    // A published port is still reached directly.
    assert.deepEqual(
      [...backendsAt(endpoint, 5432), ...backendsAt(endpoint, 80)],
      ['10.0.0.1:7840', '10.0.0.1:80'],
    )
  })

  test('stays direct when the service has a UDP port, which the proxy cannot carry', () => {
    assert.equal(endpointFor('db', [db(1, '53u53')], { proxyPort: 7840 }).ip, '10.0.0.1')
  })

  test('is direct to an address that the user chose, whatever else is known about the node', () => {
    const chosen = { ...db(1), service_ip: '192.0.2.1' }
    assert.equal(
      endpointFor('db', [chosen], { sharedAddress: '172.17.0.5', proxyPort: 7840 }).ip,
      '192.0.2.1',
    )
  })

  test('is the oldest member, while `all.ROLE` covers every member', () => {
    const services = [db(2), db(1), db(3)]
    assert.equal(endpointFor('db', services).ip, '10.0.0.1')
    const endpoint = endpointFor('all.db', services)
    assert.deepEqual(
      endpoint.backends.map(({ ip }) => ip),
      ['10.0.0.1', '10.0.0.2', '10.0.0.3'],
    )
    assert.deepEqual([endpoint.isProxied, endpointFor('all.db', [db(1)]).ip], [true, '10.0.0.1'])
  })

  test('has `leader.ROLE` only while a member claims to lead', () => {
    const services = [db(1), db(2), db(3)]
    const locations = new Map(
      services.map(({ id }, i) => [
        id,
        { nodePorts: new Set<string>(), ...(i > 0 && { leaderEpoch: i }) },
      ]),
    )
    const leader = resolve(services, locations).find(({ name }) => name === 'leader.db')
    assert.equal(leader?.ip, '10.0.0.3')
    const names = resolve(services, locationsFor(services, {})).map(({ name }) => name)
    assert.deepEqual(names, ['db', 'all.db'])
  })

  test('stays unchanged until the proxy is updated, unless one of its members is gone', () => {
    const [alone, both] = [[db(1)], [db(1), db(2)]]
    const before = new Map(
      resolve(alone, locationsFor(alone, {})).map((endpoint) => [endpoint.name, endpoint]),
    )
    const next = resolve(both, locationsFor(both, {}))
    const allMembersIp = (endpoints: readonly Endpoint[]) =>
      endpoints.find(({ name }) => name === 'all.db')?.ip
    assert.match(allMembersIp(next) ?? '', /^127\.77\./)
    assert.equal(allMembersIp(endpointsUntilProxyUpdate(next, before, both)), '10.0.0.1')
    const others = [db(2), db(3)]
    assert.equal(
      allMembersIp(
        endpointsUntilProxyUpdate(resolve(others, locationsFor(others, {})), before, others),
      ),
      undefined,
    )
  })

  test('has no gap when it moves from a direct member to a proxied one', () => {
    const [both, left] = [[db(1), db(2, '5432t32770')], [db(2, '5432t32770')]]
    const before = new Map(
      resolve(both, locationsFor(both, {})).map((endpoint) => [endpoint.name, endpoint]),
    )
    const [next] = endpointsUntilProxyUpdate(resolve(left, locationsFor(left, {})), before, left)
    assert.deepEqual(
      [before.get('db')?.isProxied, next?.name, next?.isProxied],
      [false, 'db', true],
    )
  })

  test('is not published for a new role before `all.ROLE` is', () => {
    const both = [db(1), db(2)]
    assert.deepEqual(
      endpointsUntilProxyUpdate(resolve(both, locationsFor(both, {})), new Map(), both),
      [],
    )
  })

  test('keeps its identity until something about it changes', () => {
    const [first, other] = [db(1), db(2, '', 'web')]
    const locations = locationsFor([first, other], {})
    const resolver = createEndpointResolver()
    const before = resolver([first, other], locations)
    assert.equal(resolver([first, other], new Map(locations)), before)
    const after = resolver([first, db(2, '80t8080', 'web')], locations)
    assert.deepEqual(
      after.map((endpoint, i) => endpoint === before[i]),
      [true, true, false, false],
    )
  })

  test('reports whether every port is at the address of the service', () => {
    assert.equal(endpointFor('db', [db(1, '80t80')]).isAtServiceIp, true)
    assert.equal(endpointFor('db', [db(1, '80t8080')]).isAtServiceIp, false)
    assert.equal(endpointFor('db', [db(1, '80t80')], { proxyPort: 7840 }).isAtServiceIp, false)
    assert.deepEqual(
      [endpointFor('all.db', [db(1), db(2)]), endpointFor('all.db', [db(1), db(2, '80t8080')])].map(
        ({ isAtServiceIp }) => isAtServiceIp,
      ),
      [true, false],
    )
  })

  test('does not exist for a role that is not a valid host name', () => {
    assert.deepEqual(resolve([{ ...db(1), role: 'my role' }], new Map()), [])
  })

  test('falls back to the address of the service without a proxy, which drops `all.ROLE`', () => {
    const services = [db(1, '5432t32770'), db(2)]
    const endpoints = endpointsWithoutProxy(services, resolve(services, locationsFor(services, {})))
    assert.deepEqual(
      endpoints.map(({ name, ip }) => [name, ip]),
      [['db', '10.0.0.1']],
    )
  })
})

describe('ports that a name does not reach', () => {
  const problemFor = (ports: string, location: Partial<MemberLocation> = {}, hasProxy = true) => {
    const services = [db(1, ports)]
    const locations = locationsFor(services, location)
    const endpoints = resolve(services, locations)
    return findUnreachablePorts(
      services,
      hasProxy ? endpoints : endpointsWithoutProxy(services, endpoints),
      locations,
    ).get('db')
  }

  test('are reported with a hint', () => {
    assert.match(problemFor('514u32771') ?? '', /port 514\/udp of .*-p 514:514\/udp$/)
    assert.match(problemFor('5432t32770', {}, false) ?? '', /port 5432\/tcp of .*5432:5432\/tcp$/)
    assert.match(problemFor('53u53', { proxyPort: 7840 }) ?? '', /only the published ports/)
  })

  test('are not reported when the proxy or a shared network reaches them', () => {
    assert.equal(problemFor('5432t32770'), undefined)
    assert.equal(problemFor('514u32771', { sharedAddress: '172.17.0.5' }), undefined)
    assert.equal(problemFor('53u53'), undefined)
  })
})

test('each name gets its own virtual address, which other names rarely displace', () => {
  const names = Array.from({ length: 500 }, (_, i) => `role-${i}`)
  const addresses = assignVirtualAddresses(names)
  assert.equal(new Set(addresses.values()).size, 500)
  const moved = names.filter(
    (name) => assignVirtualAddresses([name]).get(name) !== addresses.get(name),
  )
  assert.ok(moved.length <= 5, `${moved.length} moved`)
})
