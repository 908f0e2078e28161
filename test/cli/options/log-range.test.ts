import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseLogTime } from '../../../src/cli/options/log-range.ts'

const NOON = Date.parse('2030-01-31T12:00:00Z')

test('--since and --until take ages, Unix times and dates, as docker logs does', () => {
  const parse = (text: string): number => parseLogTime(text, NOON) * 1000
  assert.equal(parse('1h30m'), NOON - 90 * 60_000)
  assert.equal(parse('1700000000.5'), 1_700_000_000_500)
  assert.equal(parse('2030-01-31T14:00+02:00'), NOON)
  assert.equal(parse('2030-01-31T12:00:00.250000000Z'), NOON + 250)
  assert.equal(parse('2030-01-31'), new Date(2030, 0, 31).getTime())
  for (const text of ['yesterday', '5 minutes', '2030-13-01', ''])
    assert.throws(() => parse(text), /expected an age/)
})
