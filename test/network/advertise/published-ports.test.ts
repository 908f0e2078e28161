import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  findGossipBinding,
  findHostBindings,
  isGossipBoundToAddress,
} from '../../../src/network/advertise/published-ports.ts'

test('gossip that is bound to the address that is told is nowhere else', () => {
  const advertised = { bind_port: 7946, serf_ip: '10.0.0.5' }
  const at = (HostIp: string) => {
    const where = [{ HostIp, HostPort: '7946' }]
    return { '7946/tcp': where, '7946/udp': where }
  }
  assert.equal(isGossipBoundToAddress(advertised, at('10.0.0.5')), true)
  for (const published of [at('0.0.0.0'), at('10.0.0.6'), {}, undefined]) {
    assert.equal(isGossipBoundToAddress(advertised, published), false)
  }
})

test('a port that has another number for IPv6 is found by that of IPv4', () => {
  const twice = (ofIPv4: string, ofIPv6: string) => [
    { HostIp: '0.0.0.0', HostPort: ofIPv4 },
    { HostIp: '::', HostPort: ofIPv6 },
  ]
  const published = { '7946/tcp': twice('49153', '49154'), '7946/udp': twice('49154', '49153') }
  assert.deepEqual(findHostBindings(published, '7946/tcp'), [{ port: 49153 }])
  assert.equal(findGossipBinding(published, 7946), undefined)
  const ofIPv6 = { '7946/tcp': [{ HostIp: '2001:db8::5', HostPort: '7946' }] }
  assert.deepEqual(findHostBindings(ofIPv6, '7946/tcp'), [{ port: 7946, ip: '2001:db8::5' }])
})
