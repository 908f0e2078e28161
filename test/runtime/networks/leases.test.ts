import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import {
  formatAddressLabel,
  leasedAddresses,
} from '../../../src/runtime/networks/held-addresses.ts'
import {
  type LeaseRequest,
  type Leases,
  leaseAddresses,
  NO_LEASES,
} from '../../../src/runtime/networks/leases.ts'
import { assigned, NAME } from './fixtures.ts'

const request = (id: string, held?: string, changes: Partial<LeaseRequest> = {}): LeaseRequest => ({
  id,
  networks: { [NAME]: assigned() },
  held: held ? { [NAME]: { ipv4: held } } : {},
  ...changes,
})

const lease = (requests: LeaseRequest[], previous = NO_LEASES, others: string[] = []): Leases => {
  const held = requests.flatMap(({ held }) => held[NAME]?.ipv4 ?? [])
  return leaseAddresses(requests, new Set([...held, ...others]), previous)
}

const ipv4 = ({ addresses }: Leases) =>
  Object.fromEntries([...addresses].map(([id, own]) => [id, own[NAME]?.ipv4]))

describe('address leases', () => {
  test('a container keeps its address, and new ones get those that no container has', () => {
    const leases = lease([request('new'), request('old', '10.1.0.10')], NO_LEASES, ['10.1.0.11'])
    assert.deepEqual(ipv4(leases), { new: '10.1.0.12', old: '10.1.0.10' })
  })

  test('a lease lasts while its container is not yet created', () => {
    const first = lease([request('b')])
    assert.deepEqual(ipv4(lease([request('a'), request('b')], first)), {
      a: '10.1.0.11',
      b: '10.1.0.10',
    })
  })

  test('the address that has been free the longest is given out first', () => {
    let leases = NO_LEASES
    const order = ['a', 'b', 'c', 'd', 'e'].map((id) => {
      leases = lease([request(id)], leases)
      return ipv4(leases)[id]
    })
    assert.deepEqual(order, ['10.1.0.10', '10.1.0.11', '10.1.0.12', '10.1.0.10', '10.1.0.11'])
  })

  test('a request gets nothing from a full slice', () => {
    const leases = lease([request('a'), request('b')], NO_LEASES, ['10.1.0.10', '10.1.0.11'])
    assert.deepEqual(ipv4(leases), { a: '10.1.0.12', b: undefined })
  })

  test('an address outside the slice stays until the scheduler finds it lost', () => {
    const holding = (lostAddresses: string[]) => [
      request('a', '10.1.0.99', { networks: { [NAME]: assigned({ lostAddresses }) } }),
    ]
    const kept = lease(holding([]))
    const moved = lease(holding(['10.1.0.99']), kept)
    // A stopped container's endpoint has the new address, so the old one is no longer listed.
    const later = lease(holding([]), moved)
    assert.deepEqual(
      [kept, moved, later].map((leases) => ipv4(leases)['a']),
      ['10.1.0.99', '10.1.0.10', '10.1.0.10'],
    )
  })

  test("an earlier subnet's address is replaced", () => {
    assert.deepEqual(ipv4(lease([request('a', '10.2.0.10')])), { a: '10.1.0.10' })
  })

  test("the service's address, or one that two containers have, is replaced", () => {
    const requests = [
      request('a', '10.1.0.2'),
      request('b', '10.1.0.10'),
      request('c', '10.1.0.10'),
    ]
    assert.deepEqual(ipv4(lease(requests)), { a: '10.1.0.11', b: '10.1.0.10', c: '10.1.0.12' })
  })

  test('the holder of a service address gets that, whatever it had', () => {
    const leases = lease([request('db', '10.1.0.10', { holdsServiceAddress: true })])
    assert.deepEqual(ipv4(leases), { db: '10.1.0.2' })
  })

  test('a network with IPv6 adds the matching address', () => {
    const layout = { ...assigned().layout, ipv6: { subnet: 'fd00::/112', gateway: 'fd00::1' } }
    const leases = lease([request('a', undefined, { networks: { [NAME]: assigned({ layout }) } })])
    assert.deepEqual(leases.addresses.get('a'), {
      [NAME]: { ipv4: '10.1.0.10', ipv6: 'fd00::ff0a' },
    })
  })
})

describe('the addresses of an existing container', () => {
  const addresses = { 'a=b,c': { ipv4: '10.1.0.10', ipv6: 'fd00::a' }, d: { ipv4: '10.2.0.10' } }
  const labels = { [LABEL.addresses]: formatAddressLabel(addresses) }

  test('are known even if the engine does not report them', () => {
    assert.deepEqual(leasedAddresses(labels, { 'a=b,c': {}, d: {} }), addresses)
  })

  test('follow a user who connects and disconnects it', () => {
    const endpoints = { d: { IPAddress: '10.2.0.200' }, other: { IPAddress: '10.3.0.2' } }
    assert.deepEqual(leasedAddresses(labels, endpoints), { d: { ipv4: '10.2.0.200' } })
  })

  test('are never anything but addresses', () => {
    assert.deepEqual(leasedAddresses({ [LABEL.addresses]: 'd=}; flush ruleset' }, { d: {} }), {})
  })
})
