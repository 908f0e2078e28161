import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  findReturnProblem,
  listMovedReplicas,
} from '../../../src/operations/upgrade/on-host/confirm-return.ts'
import { findRouterProblem } from '../../../src/operations/upgrade/on-host/renew-router.ts'
import { successorConfig } from '../../../src/operations/upgrade/on-host/successor-config.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { imageOf, nodeOf } from './fixtures.ts'

describe("the successor of a host's node", () => {
  const succeed = (fields: Record<string, object>) =>
    successorConfig(nodeOf(imageOf('1.6.0', { team: 'ops' }), fields), {
      nodeName: 'host-aaaaaa',
      from: 'second',
      to: 'third',
    })

  test("has the user's options and the node's name, but nothing of the old image or id", () => {
    const options = {
      Binds: ['/etc/token:/run/secrets/serfnode_token:ro'],
      PortBindings: { '7946/udp': [{ HostPort: '7946' }] },
      NetworkMode: 'lan',
    }
    const lan = { IPAMConfig: { IPv4Address: '192.0.2.5' } }
    assert.deepEqual(
      succeed({
        Config: { Env: ['A=1'] },
        HostConfig: options,
        NetworkSettings: { Networks: { lan } },
      }),
      {
        Image: 'serfnode',
        Env: ['A=1', 'NODE_NAME=host-aaaaaa'],
        Labels: { team: 'ops' },
        HostConfig: { ...options, Mounts: [] },
        NetworkingConfig: { EndpointsConfig: { lan } },
      },
    )
  })

  test('inherits an anonymous volume with the state', () => {
    const [Name, Target] = ['f'.repeat(64), '/var/lib/serfnode']
    const { HostConfig, Labels } = succeed({
      Mounts: [{ Type: 'volume', Name, Destination: Target }],
      HostConfig: { Mounts: [{ Type: 'volume', Target }] },
    })
    assert.deepEqual(
      [HostConfig?.Binds, HostConfig?.Mounts, Labels?.[LABEL.inherited]],
      [[`${Name}:${Target}`], [], Name],
    )
  })

  test('remembers across upgrades which image host add has deployed', () => {
    const Labels = { [LABEL.deployed]: 'hash', [LABEL.upgradedFrom]: 'first' }
    assert.deepEqual(succeed({ Config: { Labels } }).Labels, {
      ...Labels,
      [LABEL.upgradedTo]: 'third',
    })
  })
})

describe('an upgraded host', () => {
  const view = (replica: object = {}, peerState = 'up') =>
    ({
      self: 'h1',
      hosts: [
        { id: 'h1', name: 'h1', state: 'up' },
        { id: 'h2', name: 'h2', state: peerState },
      ],
      replicas: [
        { project: 'shop', service: 'db', number: 1, host: 'h1', ready: true, ...replica },
      ],
    }) as unknown as PlacementView

  test('is not back without its identity, its peers or its replicas', () => {
    assert.match(findReturnProblem(view(), { ...view(), self: 'new' }) ?? '', /identity/)
    assert.match(findReturnProblem(view(), view({}, 'missing')) ?? '', /does not see h2/)
    assert.match(findReturnProblem(view(), view({ ready: false })) ?? '', /shop\/db\.1/)
  })

  test('is not blamed for a host that was lost before, or for a replica that crashes', () => {
    const now = view({ ready: false, status: { state: 'backoff' } }, 'gone')
    assert.equal(findReturnProblem(view({}, 'gone'), now), undefined)
  })

  test('reports a replica that has moved', () => {
    assert.deepEqual(listMovedReplicas(view(), view({ host: 'h2' })), ['shop/db.1'])
  })

  test('needs a router that does what the old one did', () => {
    const before = { isConfigured: true, tunnels: 2 }
    assert.equal(findRouterProblem(before, before), undefined)
    assert.match(findRouterProblem(before, { ...before, tunnels: 1 }) ?? '', /only 1 of 2/)
    assert.match(findRouterProblem(before, { ...before, isConfigured: false }) ?? '', /DNS/)
  })
})
