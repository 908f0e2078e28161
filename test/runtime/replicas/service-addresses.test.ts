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
    })
    assert.equal(splitSubnet('192.168.4.0/24')?.node, '192.168.4.254')
  })

  test('is none where there is no room, or no IPv4', () => {
    assert.deepEqual(
      [splitSubnet('10.0.0.0/28'), splitSubnet('fd00::/64'), splitSubnet('')],
      [undefined, undefined, undefined],
    )
  })

  test('gives each name an address of its own, and never another one', () => {
    const net = splitSubnet('10.9.8.0/24')
    assert.ok(net)
    const names = Array.from({ length: 100 }, (_, at) => `service-${at}`)
    const first = allocateAddresses(names.slice(0, 50), {}, net)
    const all = allocateAddresses(names.toReversed(), first, net)
    assert.equal(new Set(Object.values(all)).size, 100)
    for (const name of names.slice(0, 50)) assert.equal(all[name], first[name])
    for (const address of Object.values(all)) {
      const last = Number(address.split('.')[3])
      assert.ok(last > 128 && last < 254, address)
    }
  })

  test('leaves out names for which there is no room', () => {
    const net = splitSubnet('10.9.8.0/27')
    assert.ok(net)
    const names = Array.from({ length: 40 }, (_, at) => `service-${at}`)
    assert.equal(Object.keys(allocateAddresses(names, {}, net)).length, 13)
  })
})
