import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type {
  ContainerInspect,
  ContainerSummary,
} from '../../../src/drivers/docker/container-types.ts'
import { createNodeAddressCache } from '../../../src/network/advertise/container-addresses.ts'
import { RELAY_OF } from '../../../src/network/advertise/relay/relay-container.ts'

type Where = { address?: string; port?: number; relayOf?: string }

const labelsOf = ({ relayOf }: Where) => (relayOf === undefined ? {} : { [RELAY_OF]: relayOf })
const networksOf = ({ address = '' }: Where) => ({ bridge: { IPAddress: address } })

const listed = (Id: string, where: Where) =>
  ({
    Id,
    Labels: labelsOf(where),
    NetworkSettings: { Networks: networksOf(where) },
    Ports: [{ PrivatePort: 7946, PublicPort: where.port, Type: 'udp' }],
  }) as unknown as ContainerSummary

const inspected = (where: Where) =>
  ({
    Config: { Labels: labelsOf(where) },
    NetworkSettings: {
      Networks: networksOf(where),
      Ports: where.port ? { '7946/udp': [{ HostPort: `${where.port}` }] } : { '80/tcp': null },
    },
  }) as unknown as ContainerInspect

describe('where a node was reached that has died', () => {
  test('is its address, and the port of the host that it or its relay had', () => {
    const places = createNodeAddressCache('10.0.0.5')
    places.list([
      listed('a', { address: '172.17.0.2', port: 7946 }),
      listed('b', { address: '172.17.0.3' }),
      listed('b_relay', { address: '172.17.0.4', port: 7948, relayOf: 'b' }),
    ])
    // The relay dies together with its node, a moment before or after.
    assert.deepEqual(places.remove('b_relay'), ['172.17.0.4'])
    assert.deepEqual(places.remove('b'), ['172.17.0.3', '10.0.0.5:7948'])
    assert.deepEqual(places.remove('a'), ['172.17.0.2', '10.0.0.5:7946'])
    assert.deepEqual(places.remove('a'), [])
  })

  test('is no port that another node has since', () => {
    const places = createNodeAddressCache('10.0.0.5')
    places.add('b', inspected({ address: '172.17.0.3' }))
    places.add('b_relay', inspected({ port: 7948, relayOf: 'b' }))
    places.remove('b_relay')
    places.add('heir', inspected({ address: '172.17.0.5', port: 7948 }))
    assert.deepEqual(places.remove('b'), ['172.17.0.3'])
  })

  test('is no port of a host whose address is not certain', () => {
    const places = createNodeAddressCache(undefined)
    places.list([listed('a', { address: '172.17.0.2', port: 7946 })])
    assert.deepEqual(places.remove('a'), ['172.17.0.2'])
  })
})
