import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { PortMap } from '../../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import {
  makeReachable,
  makeReachableAtStartup,
} from '../../../src/network/advertise/make-reachable.ts'
import type { RelayDocker } from '../../../src/network/advertise/relay/relay.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

/** The options of a node whose engine fails to create any container. */
const onBadEngine = (published: PortMap = {}) => {
  const docker = {
    listContainers: async () => [],
    createContainer: async () => {
      throw new DockerError('bad-request', 'create a container: no room')
    },
  }
  const bridge = { name: 'bridge', driver: 'bridge', internal: false, ip: '172.17.0.2', prefix: 16 }
  return {
    facts: async () => ({
      configured: { reach: 'hosts' as const },
      listen: { gossip: 7946, peer: 7947 },
      container: { networks: [bridge], published },
      seeds: [],
      ports: [],
      neighbors: [],
      hasForeignSerfIp: false,
      hasNoRoute: false,
      rpc_port: 7373,
      release: () => {},
    }),
    engine: {
      docker: docker as unknown as RelayDocker,
      node: { id: 'a'.repeat(64), name: 'web', image: 'sha256:0' },
      labels: { relay: {}, hostAddress: {}, sourcePort: {}, redirect: {} },
    },
    hostAddress: async (serf_ip = '10.0.0.5') => ({ serf_ip }),
    mayBind: false,
    log: recordingLogger(),
    signal: new AbortController().signal,
  }
}

describe('when the address of the host is away', () => {
  test('a node whose ports are bound to it waits, and publishes them nowhere else', async () => {
    const away = { serf_ip: '10.8.0.2', bind_ip: '10.8.0.2', away: 'the VPN is down' }
    const options = { ...onBadEngine(), mayBind: true, hostAddress: async () => away }
    const { advertisement } = await makeReachableAtStartup(options)
    assert.deepEqual(
      [advertisement.reach, advertisement.problem],
      ['engine', 'other hosts cannot reach this node: the VPN is down'],
    )
  })
})

describe('when the engine cannot start the relay or the helpers', () => {
  test('a starting node is reachable on its engine only, and reports why', async () => {
    const { advertisement, warnings } = await makeReachableAtStartup(onBadEngine())
    assert.deepEqual(
      [advertisement.reach, advertisement.ports_at, advertisement.relay],
      ['engine', 'own', undefined],
    )
    assert.equal(
      advertisement.problem,
      'other hosts cannot reach this node: create a container: no room',
    )
    assert.deepEqual(warnings, [])
  })

  test('the attempt of a running node rejects', async () => {
    await assert.rejects(makeReachable(onBadEngine()), /no room/)
  })

  test('a node whose gossip is published has no lasting problem, since the relay is retried', async () => {
    const bindings = [{ HostIp: '10.0.0.5', HostPort: '7946' }]
    const { advertisement, warnings } = await makeReachableAtStartup(
      onBadEngine({ '7946/tcp': bindings, '7946/udp': bindings }),
    )
    assert.deepEqual(
      [advertisement.reach, advertisement.serf_ip, advertisement.problem],
      ['hosts', '10.0.0.5', undefined],
    )
    assert.deepEqual(advertisement.relay?.ports, [
      { use: 'peer', container: 7947, protocol: 'tcp', host: 7947, fixed: true },
    ])
    assert.deepEqual(warnings, [])
  })
})
