import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { allocateAddresses, splitSubnet } from '../../../src/runtime/replicas/service-addresses.ts'

describe('the network of a host', () => {
  test('has its lower half for containers, and the upper one for services and the node', () => {
    assert.deepEqual(splitSubnet('172.18.0.0/16'), {
      subnet: '172.18.0.0/16',
      gateway: '172.18.0.1',
      lower: '172.18.0.0/17',
      upper: '172.18.128.0/17',
      node: '172.18.255.254',
      router: '172.18.127.255',
    })
    assert.equal(splitSubnet('192.168.4.0/24')?.node, '192.168.4.254')
  })

  test('cannot be a subnet that is too small or not IPv4', () => {
    assert.deepEqual(
      [splitSubnet('10.0.0.0/28'), splitSubnet('fd00::/64'), splitSubnet('')],
      [undefined, undefined, undefined],
    )
  })

  test('gives each name its own address and never changes it', () => {
    const net = splitSubnet('10.9.8.0/24')
    assert.ok(net)
    const names = Array.from({ length: 100 }, (_, index) => `service-${index}`)
    const first = allocateAddresses(names.slice(0, 50), {}, net)
    const addresses = allocateAddresses(names.toReversed(), first, net)
    assert.equal(new Set(Object.values(addresses)).size, 100)
    for (const name of names.slice(0, 50)) assert.equal(addresses[name], first[name])
    for (const address of Object.values(addresses)) {
      const last = Number(address.split('.')[3])
      assert.ok(last > 128 && last < 254, address)
    }
  })

  test('forgets the addresses of an earlier subnet', () => {
    const net = splitSubnet('10.9.8.0/24')
    assert.ok(net)
    const known = { web: '240.78.130.1', unused: '240.78.130.2' }
    assert.deepEqual(allocateAddresses(['web'], known, net), allocateAddresses(['web'], {}, net))
  })

  test('leaves out names that do not fit', () => {
    const net = splitSubnet('10.9.8.0/27')
    assert.ok(net)
    const names = Array.from({ length: 40 }, (_, index) => `service-${index}`)
    assert.equal(Object.keys(allocateAddresses(names, {}, net)).length, 13)
  })
})
