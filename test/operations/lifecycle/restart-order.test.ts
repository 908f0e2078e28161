import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ReplicaTarget, targetName } from '../../../src/operations/lifecycle/replica-target.ts'
import { unreadyFirst } from '../../../src/operations/lifecycle/restart-replicas.ts'

const target = (service: string, number: number, ready: boolean, status = {}) =>
  ({ project: 'shop', service, number, view: { ready, status } }) as ReplicaTarget

test('a rolling restart begins each service with its replicas that are not ready', () => {
  const ordered = unreadyFirst([
    target('db', 1, true),
    target('web', 1, true),
    target('web', 2, false),
  ])
  assert.deepEqual(ordered.map(targetName), ['shop/db.1', 'shop/web.2', 'shop/web.1'])
})

test('a replica that its host is restarting comes first, although it is still ready', () => {
  const ordered = unreadyFirst([
    target('web', 1, true),
    target('web', 2, true, { restarting: true }),
  ])
  assert.deepEqual(ordered.map(targetName), ['shop/web.2', 'shop/web.1'])
})

test('the primary comes last', () => {
  const primary = target('db', 1, true)
  Object.assign(primary.view!, { primary: true })
  const ordered = unreadyFirst([primary, target('db', 2, true), target('db', 3, false)])
  assert.deepEqual(ordered.map(targetName), ['shop/db.3', 'shop/db.2', 'shop/db.1'])
})
