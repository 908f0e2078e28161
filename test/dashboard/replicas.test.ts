import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { createImpactFinder } from '../../src/dashboard/model/impact.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import type { ServiceView } from '../../src/views/service-view.ts'
import { CLOCK, PLACEMENT } from '../views/diagnosis/placement-fixture.ts'
import { child, member, nodeStatus } from './fake-cluster.ts'

const services = PLACEMENT.replicas.map(
  ({ project, service }): ServiceView => ({
    project,
    name: service,
    image: 'app',
    version: 'aaaaaaaa',
    state: 'ready',
    wanted: 1,
    ready: 1,
    open_at: [],
    needs: [],
    replicas: [],
  }),
)

describe('the dashboard agrees with ps', () => {
  const members = [member('h1'), member('h3', { addr: '10.0.0.3', status: 'failed' })]
  const data = { ...emptyClusterData(), self: 'h1.1', members, hosts: PLACEMENT, services }
  const { items } = buildModel(data, CLOCK)

  test('about each replica', () => {
    assert.deepEqual(
      [...items.values()].flatMap(({ kind, name, level, state }) =>
        kind === 'replica' ? `${level}: ${name} ${state}` : [],
      ),
      [
        'ok: shop/web.1 is running',
        'ok: shop/cache.1 is running',
        'down: shop/worker.1 is in a crash-loop',
        'busy: shop/search.1 is starting',
        'warn: shop/cron.1 is unknown',
        'down: shop/mail.1 is unknown',
      ],
    )
  })

  test('that a host that has left is no problem, whatever Serf says of its node', () => {
    const { level, state } = items.get('host/h3') ?? {}
    assert.deepEqual([level, state], ['off', 'has left'])
  })
})

describe('a node that needs Compose services', () => {
  const members = [member('front', { role: 'front' }), member('api', { role: 'api' })]
  const status = nodeStatus(members[0]!, {
    needs: ['web', 'worker.shop', 'api', 'absent'],
    children: [child('app', { state: 'waiting', waiting_for: ['service worker.shop'] })],
  })
  const nodes = new Map([['front.1', { status }]])
  const { items } = buildModel(
    {
      ...emptyClusterData(),
      members,
      nodes,
      hosts: PLACEMENT,
      services,
    },
    CLOCK,
  )

  test('is linked to them, unless a role has the name', () => {
    assert.deepEqual(items.get('role/front')?.needs, [
      'service/shop/web',
      'service/shop/worker',
      'role/api',
      'role/absent',
    ])
    assert.deepEqual(
      [...items.keys()].filter((id) => id.startsWith('role/')),
      ['role/front', 'role/api', 'role/absent'],
    )
  })

  test('is affected when one is down, and its waiting child is a warning', () => {
    const findAffected = createImpactFinder(items)
    assert.deepEqual(findAffected(items.get('service/shop/worker')!), ['role/front'])
    assert.equal(items.get('child/front/app')?.level, 'warn')
  })
})
