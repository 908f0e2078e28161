import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Member } from '../../src/api/client/api-types.ts'
import { matchMembers } from '../../src/connect/nodes/gateway.ts'

const member = (name: string, role: string, tags = {}) =>
  ({ id: `${name}.1`, name, role, status: 'alive', tags }) as Member

test('a host is found by its name, unless a role has that name', () => {
  const hosts = ['db', 'h2'].map((name) => member(name, 'host', { work: `id-${name}` }))
  const find = (target: string) =>
    matchMembers([...hosts, member('db-1', 'db')], target).map(({ name }) => name)
  assert.deepEqual(['db', 'h2', 'host'].map(find), [['db-1'], ['h2'], []])
})
