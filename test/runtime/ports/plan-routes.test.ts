import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  findForwarders,
  type PortForwarder,
} from '../../../src/runtime/ports/forwarder-container.ts'
import { findLocalBackends } from '../../../src/runtime/ports/local-backends.ts'
import { planRoutes } from '../../../src/runtime/ports/plan-routes.ts'
import { replicaPortBindings } from '../../../src/runtime/ports/port-bindings.ts'
import type { Replica } from '../../../src/runtime/replicas/rollout.ts'
import { inspected } from '../fixtures.ts'
import { assignment, attachment, definition } from '../networks/fixtures.ts'
import { desired, forwarder, port, running } from './fixtures.ts'

const INTERNAL = attachment({ network: definition({ name: 'a_back', internal: true }) })

describe('the bindings of a replica', () => {
  const ports = [port(8080, 80), port(9090, 90, { address: '127.0.0.1' })]
  const behindForwarder = { '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '' }] }

  test('are those of the file only for replica 1 of a direct service', () => {
    const { spec } = assignment({ addressing: 'direct', ports })
    assert.deepEqual(replicaPortBindings(spec, 1), {
      '80/tcp': [{ HostIp: '', HostPort: '8080' }],
      '90/tcp': [{ HostIp: '127.0.0.1', HostPort: '9090' }],
    })
    assert.deepEqual(replicaPortBindings(spec, 2), behindForwarder)
    assert.deepEqual(replicaPortBindings(assignment({ ports }).spec, 1), behindForwarder)
  })

  test('never have an address that its host may lack', () => {
    const onLan = [port(8080, 80, { address: '192.0.2.1' })]
    const { spec } = assignment({ addressing: 'direct', ports: onLan })
    assert.deepEqual(replicaPortBindings(spec, 1), behindForwarder)
  })

  test('are none on internal networks', () => {
    const { spec } = assignment({ ports, attachments: [INTERNAL] })
    assert.deepEqual(replicaPortBindings(spec, 1), {})
  })
})

describe('the local backends', () => {
  const replica = (number: number, isReady: boolean, intent: Replica['intent'] = 'run') => ({
    id: `shop/web/${number}`,
    project: 'shop',
    service: 'web',
    number,
    spec: assignment({ attachments: [INTERNAL, attachment()] }).spec,
    intent,
    isReady,
    container: inspected({
      NetworkSettings: {
        Ports: { '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '32768' }], '81/tcp': null },
        Networks: {
          shop_other: { IPAddress: `10.3.0.${number}` },
          a_back: { IPAddress: `10.2.0.${number}` },
          shop_default: { IPAddress: `10.1.0.${number}` },
        },
      },
    }),
  })

  test('are the ready replicas, on the network and the ports that Docker has opened', () => {
    const replicas = [replica(1, true, 'drain'), replica(2, true), replica(3, false)]
    assert.deepEqual(findLocalBackends(replicas, 0), [[{ address: '10.1.0.2', ports: ['80/tcp'] }]])
  })

  test('are the running ones only while no host has a ready one', () => {
    assert.equal(findLocalBackends([replica(1, false)], 0).length, 1)
    assert.equal(findLocalBackends([replica(1, false)], 1).length, 0)
  })
})

describe('the routes of the port table', () => {
  const backends = [
    [
      { address: '10.1.0.2', ports: ['80/tcp'] },
      { address: 'fd00::2', ports: ['80/tcp'] },
    ],
  ]
  const route = (...forwarders: PortForwarder[]): string[] =>
    planRoutes([desired({ backends })], findForwarders(forwarders.map(running))).map(
      ({ address = '*', ports, backends }) =>
        `${address} ${ports.map(({ published }) => published)} ${backends}`,
    )

  test('lead each family to backends of that family', () => {
    assert.deepEqual(route(forwarder(port(8081, 80)), forwarder(port(8080, 80))), [
      '* 8080,8081 10.1.0.2',
      '* 8080,8081 fd00::2',
    ])
  })

  test('keep to the host_ip, and leave the loopback to Docker', () => {
    const at = (address: string) => forwarder(port(8080, 80, { address }))
    assert.deepEqual(route(at('192.0.2.1'), at('127.0.0.1'), at('::1')), [
      '192.0.2.1 8080 10.1.0.2',
    ])
  })

  test('omit a port that no forwarder has, or that the replica does not publish', () => {
    assert.deepEqual(route(), [])
    assert.deepEqual(route(forwarder(port(8080, 81))), [])
  })
})
