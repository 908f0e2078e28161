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

const hosts = (ports: readonly RelayPort[], ...taken: number[]) =>
  assignHostPorts(ports, new Set(taken)).map(({ host }) => host)

describe('the ports of the host that a relay takes', () => {
  test('are those of gossip and the channel, or the next free ones, one for TCP and UDP', () => {
    assert.deepEqual(hosts([...GOSSIP, PEER]), [7946, 7946, 7947])
    assert.deepEqual(hosts([...GOSSIP, PEER], 7946), [7947, 7947, 7948])
    assert.deepEqual(hosts([...GOSSIP, PEER], 7946, 7947, 7949), [7948, 7948, 7950])
  })

  test('leave free what a service asks for', () => {
    const service: RelayPort = { use: 'service', container: 80, protocol: 'tcp', host: 7946 }
    assert.deepEqual(hosts([...GOSSIP, service]), [7947, 7947, 7946])
  })

  test('are any for a service whose port is taken, and none other for what the user chose', () => {
    const service: RelayPort = { use: 'service', container: 80, protocol: 'tcp', host: 8080 }
    assert.deepEqual(hosts([service]), [8080])
    assert.deepEqual(hosts([service], 8080), [undefined])
    assert.deepEqual(hosts([{ ...PEER, host: 7950, fixed: true }], 7950), [7950])
  })
})
