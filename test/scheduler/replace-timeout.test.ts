import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withReplicaCount } from '../../src/scheduler/desired-state.ts'
import type { ClusterState } from '../../src/scheduler/state.ts'
import { spec } from '../runtime/replicas/fixtures.ts'

test('the timeout of an up does not apply to a later scale', () => {
  const web = { spec: spec({ replicas: 2, replace_timeout: 0 }), home: 'h1' }
  const state = { services: new Map([['shop/web', web]]) } as unknown as ClusterState
  assert.equal(withReplicaCount('shop/web', 1, state).spec.replace_timeout, undefined)
})
