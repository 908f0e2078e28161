import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createReplayedLineFilter } from '../../../src/cluster/membership/replayed-lines.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const SINCE = Date.UTC(2026, 10, 23, 18, 0, 1, 500)
const lineAt = (time: string) => parseLogLine(`2026/11/23 ${time} [WARN] memberlist: something\n`)

describe('lines of the Serf log', () => {
  test('count as replayed until one is from the second of the connection or later', () => {
    const isReplayed = createReplayedLineFilter(SINCE)
    assert.equal(isReplayed(lineAt('17:59:59')), true)
    assert.equal(isReplayed(lineAt('18:00:00')), true)
    assert.equal(isReplayed(parseLogLine('without a time')), false)
    assert.equal(isReplayed(lineAt('18:00:00')), true)
    assert.equal(isReplayed(lineAt('18:00:01')), false)
    // A clock that is set back does not make later lines count as replayed.
    assert.equal(isReplayed(lineAt('17:00:00')), false)
  })

  test('are classified alike in every time zone', (t) => {
    const { TZ } = process.env
    t.after(() => {
      if (TZ === undefined) delete process.env['TZ']
      else process.env['TZ'] = TZ
    })
    for (const zone of ['UTC', 'Asia/Tokyo', 'America/Los_Angeles']) {
      process.env['TZ'] = zone
      const isReplayed = createReplayedLineFilter(SINCE)
      assert.deepEqual(
        [isReplayed(lineAt('18:00:00')), isReplayed(lineAt('18:00:02'))],
        [true, false],
        zone,
      )
    }
  })
})
