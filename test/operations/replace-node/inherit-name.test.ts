import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeOnEngine } from '../../../src/connect/nodes/nodes.ts'
import { inheritName } from '../../../src/operations/replace-node/inherit.ts'

test('a node inherits the name of its predecessor, unless it has another role or a NODE_NAME', () => {
  const old = {
    boot: { id: 'db-a.123456', name: 'db-a', role: 'db', cluster: 'shop' },
  } as NodeOnEngine
  const resultingEnv = (
    settings: { role: string; node_name?: string },
    predecessor?: NodeOnEngine,
  ) => inheritName({ env: ['A=1'] }, { settings, old: predecessor }).env
  assert.deepEqual(resultingEnv({ role: 'db' }, old), ['A=1', 'NODE_NAME=db-a'])
  assert.deepEqual(resultingEnv({ role: 'web' }, old), ['A=1'])
  assert.deepEqual(resultingEnv({ role: 'db', node_name: 'db-{host}' }, old), ['A=1'])
  assert.deepEqual(resultingEnv({ role: 'db' }), ['A=1'])
})
