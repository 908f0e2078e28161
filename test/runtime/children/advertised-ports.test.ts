import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { advertisedPorts, proxiedPorts } from '../../../src/runtime/children/advertised-ports.ts'
import type { ChildPort } from '../../../src/spec/types.ts'

const port = (container: number, rest: Partial<ChildPort> = {}): ChildPort => ({
  container,
  protocol: 'tcp',
  ...rest,
})
const published = {
  '8888/tcp': [
    { HostIp: '0.0.0.0', HostPort: '1234' },
    { HostIp: '::', HostPort: '1234' },
  ],
  '53/udp': [
    { HostIp: '0.0.0.0', HostPort: '5353' },
    { HostIp: '0.0.0.0', HostPort: '5354' },
  ],
  '7373/tcp': null,
  '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '8080' }],
}
const children = [
  { ports: [port(8888, { host: 99 })], expose: [port(5672)] },
  { ports: [port(53, { protocol: 'udp' })], expose: [] },
]

describe('advertised ports', () => {
  test("map to themselves at the node's own address: published ports and those of the children", () => {
    assert.deepEqual(Object.entries(advertisedPorts(published, children, 'container')), [
      ['53/udp', ['53']],
      ['80/tcp', ['80']],
      ['5672/tcp', ['5672']],
      ['8888/tcp', ['8888']],
    ])
  })

  test('are the reachable host ports at a host address, without duplicates', () => {
    assert.deepEqual(Object.entries(advertisedPorts(published, children, { host: '10.0.0.5' })), [
      ['53/udp', ['5353', '5354']],
      ['8888/tcp', ['1234']],
    ])
  })

  test('are those of the address family of the host, because the other family has different numbers', () => {
    const random = {
      '80/tcp': [
        { HostIp: '0.0.0.0', HostPort: '49154' },
        { HostIp: '::', HostPort: '49153' },
      ],
      '443/tcp': [{ HostIp: '::', HostPort: '8443' }],
      '53/udp': [{ HostIp: '', HostPort: '5353' }],
    }
    const at = (host: string) => advertisedPorts(random, [], { host })
    assert.deepEqual(at('10.0.0.5'), { '53/udp': ['5353'], '80/tcp': ['49154'] })
    const ipv6Ports = { '53/udp': ['5353'], '80/tcp': ['49153'], '443/tcp': ['8443'] }
    assert.deepEqual(at('2001:db8::5'), ipv6Ports)
  })

  test('are empty if nothing is published or declared', () => {
    assert.deepEqual(advertisedPorts({ '7373/tcp': null, '1/tcp': [] }, [], 'container'), {})
  })
})

describe('proxied ports', () => {
  const image = { Config: { ExposedPorts: { '9000/tcp': {}, '53/udp': {} } } }
  const child = { ports: [port(80)], expose: [port(5432)] }

  test('are all TCP ports of the service if any is not published under its own number', () => {
    assert.deepEqual(proxiedPorts({ '80/tcp': ['80'] }, [child], [image], []), [80, 5432, 9000])
  })

  test('are empty if each port is published under its own number', () => {
    const advertised = { '80/tcp': ['80'], '5432/tcp': ['5432', '1'], '9000/tcp': ['9000'] }
    assert.deepEqual(proxiedPorts(advertised, [child], [image], []), [])
  })

  test('exclude the ports of the node itself', () => {
    assert.deepEqual(proxiedPorts({ '7946/tcp': ['7950'] }, [], [], [7946]), [])
  })
})
