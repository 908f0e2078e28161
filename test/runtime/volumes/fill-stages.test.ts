import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shouldCatchUp } from '../../../src/runtime/volumes/copies/fill-stages.ts'

test('live rounds go on while they are long and get clearly shorter, three more at most', () => {
  assert.equal(shouldCatchUp([60_000]), true)
  assert.equal(shouldCatchUp([60_000, 20_000, 5_000]), true)
  assert.equal(shouldCatchUp([500]), false)
  assert.equal(shouldCatchUp([60_000, 1_000]), false)
  assert.equal(shouldCatchUp([60_000, 50_000]), false)
  assert.equal(shouldCatchUp([60_000, 30_000, 15_000, 7_000]), false)
})
