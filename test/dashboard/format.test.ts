import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { replaceUtcTimes, splitAtMatch } from '../../src/dashboard/format.ts'

describe('the texts of the dashboard', () => {
  test('highlight the match itself, also after a letter whose lower case is longer', () => {
    assert.deepEqual(splitAtMatch('İİ Error (1) x', 'error (1)'), ['İİ ', 'Error (1)', ' x'])
    assert.equal(splitAtMatch('abc', 'a.c'), undefined)
  })

  test('have local times in sentences, but not in fields, commands or logs', () => {
    const time = '2027-01-15T08:00:00Z'
    const kept = { since: time, lines: [`at ${time}`], steps: [{ command: `x --at ${time}` }] }
    assert.deepEqual(
      replaceUtcTimes([{ ...kept, reason: `due at ${time}: “at ${time}”`, n: null }], () => 'nine'),
      [{ ...kept, reason: `due at nine: “at ${time}”`, n: null }],
    )
  })
})
