import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type {
  ContainerInspect,
  ContainerSummary,
} from '../../../src/drivers/docker/container-types.ts'
import { createNodeAddressCache } from '../../../src/network/advertise/container-addresses.ts'
import { RELAY_OF } from '../../../src/network/advertise/relay/relay-container.ts'

type Attachment = { address?: string; port?: number; relayOf?: string }

const labels = ({ relayOf }: Attachment) => (relayOf === undefined ? {} : { [RELAY_OF]: relayOf })
const networks = ({ address = '' }: Attachment) => ({ bridge: { IPAddress: address } })

const listed = (Id: string, attachment: Attachment) =>
  ({
    Id,
    Labels: labels(attachment),
    NetworkSettings: { Networks: networks(attachment) },
    Ports: [{ PrivatePort: 7946, PublicPort: attachment.port, Type: 'udp' }],
  }) as unknown as ContainerSummary

const inspected = (attachment: Attachment) =>
  ({
    Config: { Labels: labels(attachment) },
    NetworkSettings: {
      Networks: networks(attachment),
      Ports: attachment.port
        ? { '7946/udp': [{ HostPort: `${attachment.port}` }] }
        : { '80/tcp': null },
    },
  }) as unknown as ContainerInspect

describe('the cached addresses of a dead node', () => {
  test('are its IP address, and the host port that it or its relay published', () => {
    const cache = createNodeAddressCache('10.0.0.5')
    cache.list([
      listed('a', { address: '172.17.0.2', port: 7946 }),
      listed('b', { address: '172.17.0.3' }),
      listed('b_relay', { address: '172.17.0.4', port: 7948, relayOf: 'b' }),
    ])
    // The relay dies together with its node, a moment before or after.
    assert.deepEqual(cache.remove('b_relay'), ['172.17.0.4'])
    assert.deepEqual(cache.remove('b'), ['172.17.0.3', '10.0.0.5:7948'])
    assert.deepEqual(cache.remove('a'), ['172.17.0.2', '10.0.0.5:7946'])
    assert.deepEqual(cache.remove('a'), [])
  })

  test('exclude a host port that another node has taken since', () => {
    const cache = createNodeAddressCache('10.0.0.5')
    cache.add('b', inspected({ address: '172.17.0.3' }))
    cache.add('b_relay', inspected({ port: 7948, relayOf: 'b' }))
    cache.remove('b_relay')
    cache.add('heir', inspected({ address: '172.17.0.5', port: 7948 }))
    assert.deepEqual(cache.remove('b'), ['172.17.0.3'])
  })

  test('exclude host ports if the address of the host is unknown', () => {
    const cache = createNodeAddressCache(undefined)
    cache.list([listed('a', { address: '172.17.0.2', port: 7946 })])
    assert.deepEqual(cache.remove('a'), ['172.17.0.2'])
  })
})
