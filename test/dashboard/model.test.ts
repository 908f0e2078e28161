import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Member, NodeStatus } from '../../src/api/client/api-types.ts'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { child, member, nodeStatus, SINCE } from './fake-cluster.ts'

const buildItems = (members: Member[], status: Record<string, Partial<NodeStatus>> = {}) =>
  buildModel(
    {
      ...emptyClusterData(),
      self: members[0]!.id,
      members,
      nodes: new Map(
        members.map((node) => [node.id, { status: nodeStatus(node, status[node.name]) }]),
      ),
    },
    Date.parse(SINCE),
  ).items

describe('the dashboard model', () => {
  const failed = member('db', { role: 'db', addr: '10.0.0.2', status: 'failed' })

  test('shows an unreachable node with its time, its machine and its dependents, even in a cycle', () => {
    const missing = [{ ...failed, state: 'cut or dead', since: SINCE } as const]
    const items = buildItems(
      [member('web', { role: 'web' }), member('api', { role: 'api' }), failed],
      {
        web: {
          needs: ['api'],
          partition: { split: true, isolated: false, seen: 2, known: 3, missing },
        },
        api: { needs: ['db', 'web'] },
      },
    )
    const { state, since, affects } = items.get('node/db') ?? {}
    assert.deepEqual(
      [state, since, affects],
      ['is unreachable', SINCE, ['role/db', 'role/api', 'role/web']],
    )
    assert.deepEqual(
      ['host/@10.0.0.1', 'host/@10.0.0.2', 'child/db/app'].map((id) => items.get(id)?.state),
      ['is up', 'is unreachable', 'is unknown'],
    )
  })

  test('names the connected node as the cause when it reaches none of several other machines', () => {
    const causes = (addrs: string[]) => {
      const others = addrs.map((addr, index) => member(`db${index}`, { addr, status: 'failed' }))
      const missing = others.map((node) => ({
        ...node,
        state: 'cut or dead' as const,
        since: SINCE,
      }))
      const partition = { split: true, isolated: true, seen: 1, known: addrs.length + 1, missing }
      const items = buildItems([member('web'), ...others], { web: { partition } })
      return [...items.values()].flatMap(({ id, isCause }) => (isCause ? id : []))
    }
    assert.deepEqual(causes(['10.0.0.2', '10.0.0.3']), ['node/web'])
    assert.deepEqual(causes(['10.0.0.2', '10.0.0.2']), [])
  })

  test('shows a node that is back under its name once, and none that has left', () => {
    const items = buildItems([
      { ...failed, id: 'db.2', status: 'alive' },
      failed,
      member('old', { status: 'left' }),
    ])
    assert.deepEqual(
      [...items.values()].flatMap(({ kind, name, state }) =>
        kind === 'node' ? `${name} ${state}` : [],
      ),
      ['db is up'],
    )
  })

  test('treats a finished job as healthy, and shows the check output of an unhealthy child', () => {
    const health = { status: 'unhealthy', since: SINCE, output: 'disk full' } as const
    const items = buildItems([member('a'), member('b')], {
      a: { children: [child('job', { state: 'done' })] },
      b: { children: [child('db', { health })] },
    })
    assert.equal(items.get('node/a')?.level, 'ok')
    assert.equal(items.get('node/b')?.reason, 'db is unhealthy: “disk full”')
  })
})
