import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createBoot, withNewAddress } from '../../../src/agent/node/boot.ts'
import { ADVERTISED } from './advertised-fixture.ts'

test('a node with a new address keeps its identity and drops its old relay and problem', () => {
  const relay = { network: 'bridge', ports: [] }
  const fields = { ...ADVERTISED, name: 'web', role: 'web', cluster: 'c', relay, problem: 'busy' }
  const boot = createBoot(fields, 0)
  const next = { ...ADVERTISED, reach: 'hosts' as const, serf_ip: '10.0.0.2', id: 'web.bbbbbb' }
  const moved = withNewAddress(boot, next)
  assert.deepEqual([moved.id, moved.serf_ip, moved.isRenamed], ['web.bbbbbb', '10.0.0.2', true])
  assert.deepEqual([moved.rpcAuth, moved.timestamp], [boot.rpcAuth, boot.timestamp])
  assert.deepEqual([moved.reach, moved.relay, moved.problem], ['hosts', undefined, undefined])
})
