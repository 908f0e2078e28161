import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { requireCompleteBackup } from '../../../src/operations/backup/worker/scheduled-backup.ts'

const GAP = { services: ['db'], what: 'the dump', reason: 'exit code 1' }
const judge = (id: string | undefined, missing: (typeof GAP)[], hasLostEarlier = false) =>
  requireCompleteBackup({ id, missing }, { project: 'shop', hasLostEarlier })

describe('a scheduled backup', () => {
  test('succeeds only if it is stored and has no gap', () => {
    assert.equal(judge('b1', []), 'b1')
    assert.throws(() => judge('b1', [GAP]), /backup b1 lacks the dump of db \(exit code 1\)$/)
    assert.throws(() => judge(undefined, [GAP]), /nothing was stored, not the dump of db/)
    assert.throws(() => judge(undefined, []), /shop has no volume, writable folder or dump/)
  })

  test('reports that the earlier backups are gone, also when it has a gap itself', () => {
    assert.throws(() => judge('b1', [], true), /are gone from .* only the new backup b1$/)
    assert.throws(() => judge('b1', [GAP], true), /are gone from .*; backup b1 lacks the dump/)
    assert.throws(() => judge(undefined, [GAP], true), /the repository; nothing was stored/)
  })
})
