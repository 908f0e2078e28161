import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { surveyBackups } from '../../../src/operations/backup/backup-catalog.ts'
import { taken } from './fixtures.ts'

const note = (id: string, file: string) => taken(id, { kind: 'none', files: { [file]: 1 } })

describe('the survey of a repository', () => {
  test('has the last rehearsal, also when retention has removed its backup', () => {
    const { backups, rehearsal } = surveyBackups([
      ...note('2027-01-01T03', 'rehearsed'),
      ...taken('2027-01-20T03'),
    ])
    assert.deepEqual(
      [backups.length, rehearsal],
      [1, { time: '2027-01-01T03:30:00.000Z', has_failed: false }],
    )
  })

  test('does not hide a failed rehearsal behind an earlier one that passed', () => {
    const notes = [...note('2027-01-01T03', 'rehearsed'), ...note('2027-02-01T03', 'failed')]
    assert.equal(surveyBackups(notes).rehearsal?.has_failed, true)
  })
})
