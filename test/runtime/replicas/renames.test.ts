import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planRenames } from '../../../src/runtime/replicas/renames.ts'
import type { Replica } from '../../../src/runtime/replicas/rollout.ts'
import { container, spec } from './fixtures.ts'

const replica: Replica = {
  project: 'shop',
  service: 'web',
  number: 1,
  id: 'shop/web/1/bbbbbbbb',
  spec: spec({ version: 'bbbbbbbb' }),
  intent: 'run',
}
const old = { ...container('shop/web/1/aaaaaaaa'), name: 'shop-web-1' }
const next = { ...container(replica.id, 'bbbbbbbb'), name: 'shop-web-1_bbbbbb' }
const rename = { replicaId: replica.id, containerId: next.id, name: 'shop-web-1' }

describe('the name of a replica', () => {
  test('stays with the old container until the new one is ready', () => {
    assert.deepEqual(
      planRenames([replica], [old, next], () => false),
      [],
    )
  })

  test('goes to the new container while the old one still runs', () => {
    assert.deepEqual(
      planRenames([replica], [old, next], () => true),
      [{ ...rename, predecessorId: old.id }],
    )
  })

  test('goes to a new container that is not ready if the old one has exited', () => {
    assert.deepEqual(
      planRenames([replica], [{ ...old, status: 'exited' }, next], () => false),
      [{ ...rename, predecessorId: old.id }],
    )
  })

  test('is taken at once if it is free', () => {
    assert.deepEqual(
      planRenames([replica], [next], () => false),
      [rename],
    )
  })

  test('is not taken from another service', () => {
    const other = { ...container('shop/api/1/aaaaaaaa'), name: 'shop-web-1' }
    assert.deepEqual(
      planRenames([replica], [other, next], () => true),
      [],
    )
  })
})
