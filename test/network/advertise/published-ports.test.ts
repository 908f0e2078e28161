import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  findGossipBinding,
  findHostBindings,
  isGossipBoundToAddress,
} from '../../../src/network/advertise/published-ports.ts'

test('gossip counts as bound only when it is published on exactly the advertised address', () => {
  const advertised = { bind_port: 7946, serf_ip: '10.0.0.5' }
  const publishedAt = (HostIp: string) => {
    const bindings = [{ HostIp, HostPort: '7946' }]
    return { '7946/tcp': bindings, '7946/udp': bindings }
  }
  assert.equal(isGossipBoundToAddress(advertised, publishedAt('10.0.0.5')), true)
  for (const published of [publishedAt('0.0.0.0'), publishedAt('10.0.0.6'), {}, undefined]) {
    assert.equal(isGossipBoundToAddress(advertised, published), false)
  }
})

test('the IPv4 binding wins when IPv6 has another port number', () => {
  const dualStack = (ipv4: string, ipv6: string) => [
    { HostIp: '0.0.0.0', HostPort: ipv4 },
    { HostIp: '::', HostPort: ipv6 },
  ]
  const published = {
    '7946/tcp': dualStack('49153', '49154'),
    '7946/udp': dualStack('49154', '49153'),
  }
  assert.deepEqual(findHostBindings(published, '7946/tcp'), [{ port: 49153 }])
  assert.equal(findGossipBinding(published, 7946), undefined)
  const ipv6 = { '7946/tcp': [{ HostIp: '2001:db8::5', HostPort: '7946' }] }
  assert.deepEqual(findHostBindings(ipv6, '7946/tcp'), [{ port: 7946, ip: '2001:db8::5' }])
})
