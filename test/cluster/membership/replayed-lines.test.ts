import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createReplayedLineFilter } from '../../../src/cluster/membership/replayed-lines.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const SINCE = Date.UTC(2026, 10, 23, 18, 0, 1, 500)
const at = (time: string) => parseLogLine(`2026/11/23 ${time} [WARN] memberlist: something\n`)

describe("lines of Serf's log", () => {
  test('are old until one is of the second in which it was asked, or later', () => {
    const isOld = createReplayedLineFilter(SINCE)
    assert.equal(isOld(at('17:59:59')), true)
    assert.equal(isOld(at('18:00:00')), true)
    assert.equal(isOld(parseLogLine('without a time')), false)
    assert.equal(isOld(at('18:00:00')), true)
    assert.equal(isOld(at('18:00:01')), false)
    // A clock that is set back makes nothing old.
    assert.equal(isOld(at('17:00:00')), false)
  })

  test('are as old in every time zone that this process may have', (t) => {
    const { TZ } = process.env
    t.after(() => {
      if (TZ === undefined) delete process.env['TZ']
      else process.env['TZ'] = TZ
    })
    for (const zone of ['UTC', 'Asia/Tokyo', 'America/Los_Angeles']) {
      process.env['TZ'] = zone
      const isOld = createReplayedLineFilter(SINCE)
      assert.deepEqual([isOld(at('18:00:00')), isOld(at('18:00:02'))], [true, false], zone)
    }
  })
})
