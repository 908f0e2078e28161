import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  chooseHostAddress,
  chooseLocalAddress,
  localAddresses,
  sourceAddressFor,
} from '../../../src/network/advertise/local-address.ts'

describe('the own address', () => {
  const face = (address: string, internal = false) => [
    { address, internal, family: 'IPv4' as const, netmask: '', mac: '', cidr: null },
  ]
  const interfaces = {
    lo: face('127.0.0.1', true),
    eth0: face('172.17.0.2'),
    eth1: face('10.1.0.2'),
  }

  const routes = [
    'Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask',
    'eth0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF',
    'eth1\t00000000\t0100010A\t0003\t0\t0\t0\t00000000',
  ].join('\n')

  test('is that of the interface which the default route leaves by', () => {
    assert.equal(chooseLocalAddress(interfaces, routes), '10.1.0.2')
  })

  test('is the first that is not loopback when there is no default route, else unknown', () => {
    assert.equal(chooseLocalAddress(interfaces, ''), '172.17.0.2')
    assert.equal(chooseLocalAddress({ lo: face('127.0.0.1', true) }, ''), undefined)
  })

  test('of a host is none of Docker, and unknown without a way to other hosts', () => {
    const host = {
      ...interfaces,
      docker0: face('172.18.0.1'),
      'br-0123456789ab': face('172.19.0.1'),
      // Of the host's own making.
      br0: face('10.2.0.2'),
    }
    assert.equal(chooseHostAddress(host, routes, []), '10.1.0.2')
    assert.equal(chooseHostAddress(host, routes, ['172.18.0.1', undefined, '10.2.0.2']), '10.2.0.2')
    assert.equal(chooseHostAddress(host, routes, ['172.19.0.1']), '10.1.0.2')
    assert.equal(chooseHostAddress(host, '', ['172.19.0.1']), undefined)
    assert.equal(chooseHostAddress(host, '', ['172.17.0.2']), '172.17.0.2')
  })

  test('are all that are not of loopback, for whoever watches them', () => {
    assert.deepEqual(localAddresses(interfaces), ['172.17.0.2', '10.1.0.2'])
  })

  test('towards nowhere, or towards this machine by loopback, is none', async () => {
    for (const target of ['db', '::1', '127.0.0.1', '']) {
      assert.equal(await sourceAddressFor(target), undefined, target)
    }
  })
})
