import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ReplicaTarget, targetName } from '../../../src/operations/lifecycle/replica-target.ts'
import { unreadyFirst } from '../../../src/operations/lifecycle/restart-replicas.ts'

test('a rolling restart begins each service with its replicas that are not ready', () => {
  const target = (service: string, number: number, ready: boolean) =>
    ({ project: 'shop', service, number, view: { ready } }) as ReplicaTarget
  const ordered = unreadyFirst([
    target('db', 1, true),
    target('web', 1, true),
    target('web', 2, false),
  ])
  assert.deepEqual(ordered.map(targetName), ['shop/db.1', 'shop/web.2', 'shop/web.1'])
})
