import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  chooseHostAddress,
  chooseLocalAddress,
  localAddresses,
  sourceAddressFor,
} from '../../../src/network/advertise/local-address.ts'

describe('the local address', () => {
  const interfaceAt = (address: string, internal = false) => [
    { address, internal, family: 'IPv4' as const, netmask: '', mac: '', cidr: null },
  ]
  const interfaces = {
    lo: interfaceAt('127.0.0.1', true),
    eth0: interfaceAt('172.17.0.2'),
    eth1: interfaceAt('10.1.0.2'),
  }

  const routes = [
    'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask',
    'eth0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF',
    'eth1\t00000000\t0100010A\t0003\t0\t0\t0\t00000000',
  ].join('\n')

  test('is that of the interface of the default route', () => {
    assert.equal(chooseLocalAddress(interfaces, routes), '10.1.0.2')
  })

  test('is the first non-loopback address without a default route, and unknown without any', () => {
    assert.equal(chooseLocalAddress(interfaces, ''), '172.17.0.2')
    assert.equal(chooseLocalAddress({ lo: interfaceAt('127.0.0.1', true) }, ''), undefined)
  })

  test('of a host is never that of a Docker bridge, and is unknown without a route to other hosts', () => {
    const host = {
      ...interfaces,
      docker0: interfaceAt('172.18.0.1'),
      'br-0123456789ab': interfaceAt('172.19.0.1'),
      // A bridge that is not Docker's.
      br0: interfaceAt('10.2.0.2'),
    }
    assert.equal(chooseHostAddress(host, routes, []), '10.1.0.2')
    assert.equal(chooseHostAddress(host, routes, ['172.18.0.1', undefined, '10.2.0.2']), '10.2.0.2')
    assert.equal(chooseHostAddress(host, routes, ['172.19.0.1']), '10.1.0.2')
    assert.equal(chooseHostAddress(host, '', ['172.19.0.1']), undefined)
    assert.equal(chooseHostAddress(host, '', ['172.17.0.2']), '172.17.0.2')
  })

  test('list contains every address except loopback', () => {
    assert.deepEqual(localAddresses(interfaces), ['172.17.0.2', '10.1.0.2'])
  })

  test('is unknown for a target that is loopback or not IPv4', async () => {
    for (const target of ['db', '::1', '127.0.0.1', '']) {
      assert.equal(await sourceAddressFor(target), undefined, target)
    }
  })
})
