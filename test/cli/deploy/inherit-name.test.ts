import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inheritName } from '../../../src/cli/deploy/inherit.ts'
import type { EngineNode } from '../../../src/cli/engine/nodes.ts'

test('a node has the name of the one that it replaces, unless it has another role or a name of its own', () => {
  const old = {
    boot: { id: 'db-a.123456', name: 'db-a', role: 'db', cluster: 'shop' },
  } as EngineNode
  const envOf = (settings: { role: string; node_name?: string }, before?: EngineNode) =>
    inheritName({ env: ['A=1'] }, { settings, old: before }).env
  assert.deepEqual(envOf({ role: 'db' }, old), ['A=1', 'NODE_NAME=db-a'])
  assert.deepEqual(envOf({ role: 'web' }, old), ['A=1'])
  assert.deepEqual(envOf({ role: 'db', node_name: 'db-{host}' }, old), ['A=1'])
  assert.deepEqual(envOf({ role: 'db' }), ['A=1'])
})
