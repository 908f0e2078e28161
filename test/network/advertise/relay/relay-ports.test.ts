import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  assignHostPorts,
  type RelayPort,
} from '../../../../src/network/advertise/relay/relay-ports.ts'

const GOSSIP: RelayPort[] = [
  { use: 'gossip', container: 7946, protocol: 'tcp' },
  { use: 'gossip', container: 7946, protocol: 'udp' },
]
const PEER: RelayPort = { use: 'peer', container: 7947, protocol: 'tcp' }

const hostPorts = (ports: readonly RelayPort[], ...taken: number[]) =>
  assignHostPorts(ports, new Set(taken)).map(({ host }) => host)

describe('the host ports of a relay', () => {
  test('are those of gossip and the peer channel or the next free ones, the same for TCP and UDP', () => {
    assert.deepEqual(hostPorts([...GOSSIP, PEER]), [7946, 7946, 7947])
    assert.deepEqual(hostPorts([...GOSSIP, PEER], 7946), [7947, 7947, 7948])
    assert.deepEqual(hostPorts([...GOSSIP, PEER], 7946, 7947, 7949), [7948, 7948, 7950])
  })

  test('avoid a port that a service requests', () => {
    const service: RelayPort = { use: 'service', container: 80, protocol: 'tcp', host: 7946 }
    assert.deepEqual(hostPorts([...GOSSIP, service]), [7947, 7947, 7946])
  })

  test('are left to the engine for a service whose port is taken, and never change when fixed', () => {
    const service: RelayPort = { use: 'service', container: 80, protocol: 'tcp', host: 8080 }
    assert.deepEqual(hostPorts([service]), [8080])
    assert.deepEqual(hostPorts([service], 8080), [undefined])
    assert.deepEqual(hostPorts([{ ...PEER, host: 7950, fixed: true }], 7950), [7950])
  })
})
