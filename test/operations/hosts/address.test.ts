import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseLoginFacts } from '../../../src/operations/deploy/login-facts.ts'
import {
  listFirstHostCandidates,
  listNewHostCandidates,
  type NewHostFacts,
} from '../../../src/operations/hosts/address/candidates.ts'
import {
  assertHostAddress,
  assertNotFixed,
  assertUnused,
} from '../../../src/operations/hosts/address/change-address.ts'
import type { AddressedHost } from '../../../src/operations/hosts/address/host-addresses.ts'
import { hostWith } from '../../support/host-network.ts'

const TWO = ['203.0.113.2/24', '10.0.0.2/24']
const order = (facts: Partial<NewHostFacts>) =>
  listNewHostCandidates({
    host: hostWith(TWO),
    given: undefined,
    loggedInAt: undefined,
    members: [],
    ...facts,
  }).map(({ address, local }) => (address === local ? address : `${address} to ${local}`))

describe('the addresses that host add tries', () => {
  test('begin with a private network if all machines of a new cluster are on it', () => {
    const first = (own: string, ...others: string[]) => {
      const companions = others.map((other) => hostWith(['203.0.113.9/24', other]).interfaces)
      return order({ host: hostWith(['203.0.113.2/24', own]), given: '203.0.113.2', companions })[0]
    }
    assert.equal(first('10.0.0.2/24', '10.0.0.1/24', '10.0.0.3/24'), '10.0.0.2')
    assert.equal(first('10.0.0.2/32', '10.0.0.1/32'), '10.0.0.2')
    assert.equal(first('10.0.0.2/24', '10.0.0.1/24', '10.0.1.3/24'), '203.0.113.2')
    assert.equal(first('10.0.0.2/24', '10.0.0.2/24'), '203.0.113.2')
  })

  test('begin with the given one, or for an alias of ssh with that of the login', () => {
    assert.deepEqual(order({ given: '10.0.0.2' }), ['10.0.0.2', '203.0.113.2'])
    assert.deepEqual(order({ given: '203.0.113.2' }), ['203.0.113.2', '10.0.0.2'])
    assert.deepEqual(order({ loggedInAt: '203.0.113.2' }), ['203.0.113.2', '10.0.0.2'])
  })

  test("begin with the cluster's private network, although the public address was given", () => {
    const host = hostWith(TWO, { routed: '10.0.0.2' })
    assert.deepEqual(order({ host, given: '203.0.113.2', members: ['10.0.0.1'] }), [
      '10.0.0.2',
      '203.0.113.2',
    ])
  })

  test('take an address that no interface has for 1:1 NAT, but not a forwarded port on loopback', () => {
    const host = hostWith(['192.168.1.2/24'])
    assert.deepEqual(order({ host, given: '198.51.100.2', loggedInAt: '192.168.1.2' }), [
      '198.51.100.2 to 192.168.1.2',
      '192.168.1.2',
    ])
    assert.deepEqual(order({ host, given: '127.0.0.1', loggedInAt: '::1' }), ['192.168.1.2'])
  })

  test('for the first host begin with what the new one saw, and skip an address that both have', () => {
    const host = hostWith(['192.168.1.2/24'])
    assert.deepEqual(listFirstHostCandidates(host, '198.51.100.1', host), [
      { address: '198.51.100.1', local: '192.168.1.2', network: '192.168.1.0/24' },
    ])
  })
})

describe('a login', () => {
  const login = 'login 2001:db8::1 50000 2001:db8::2 22'
  const local = ['1: lo    inet 127.0.0.1/8 scope host lo', '3: docker0    inet 172.17.0.1/16 brd']

  test('shows a machine without IPv4, unless it has a VPN or cannot list its addresses', () => {
    assert.deepEqual(parseLoginFacts([login, ...local, 'listed']), {
      loggedInAt: '2001:db8::2',
      interfaces: [],
    })
    const vpn = '4: wg0    inet 10.8.0.2/24 scope global wg0'
    const pointToPoint = '5: tun0    inet 10.9.0.6 peer 10.9.0.5/32 scope global tun0'
    assert.deepEqual(parseLoginFacts([login, ...local, vpn, pointToPoint, 'listed']).interfaces, [
      { name: 'wg0', address: '10.8.0.2', network: '10.8.0.0/24' },
      { name: 'tun0', address: '10.9.0.6', network: '10.9.0.6/32' },
    ])
    assert.equal(parseLoginFacts([login, 'sh: ip: not found']).interfaces, undefined)
  })
})

describe('host address', () => {
  test('refuses the address of another host that is up', () => {
    const host = (name: string, addr: string, state = 'up') =>
      ({ name, state, gossip: { addr, port: 7946 } }) as AddressedHost
    const hosts = [host('h1', '10.0.0.1'), host('h2', '10.0.0.2'), host('h3', '10.0.0.3', 'gone')]
    assert.throws(() => assertUnused('10.0.0.2', hosts[0]!, hosts), /is the address of h2/)
    for (const address of ['10.0.0.1', '10.0.0.3']) assertUnused(address, hosts[0]!, hosts)
  })

  test("refuses an address at which the node's own -p does not listen", () => {
    const check = (...fixed: string[]) =>
      assertNotFixed('10.0.0.1', { name: 'h1' } as AddressedHost, fixed)
    assert.throws(() => check('203.0.113.1'), /h1 was started with -p at 203\.0\.113\.1/)
    for (const fixed of [[], ['all'], ['10.0.0.1']]) check(...fixed)
  })

  test('refuses what no other host could reach', () => {
    for (const text of ['127.0.0.1', '0.0.0.0', '2001:db8::2', 'eth1', '10.0.0.2:7946', ''])
      assert.throws(() => assertHostAddress(text), /expected an IPv4 address/)
    for (const text of ['10.0.0.2', 'auto']) assertHostAddress(text)
  })
})
