import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const AT = '2026/01/01 00:00:00'
const reported = (line: string) => {
  const { at: _at, level: _level, message: _message, ...rest } = parseLogLine(line)
  return rest
}

describe("a line of Serf's log", () => {
  test('is read into its time, its level and what it says', () => {
    const text = `${AT} [WARN] serf: something\n\tand more\n`
    const message = 'serf: something\n\tand more'
    assert.deepEqual(parseLogLine(text), { type: 'other', at: AT, level: 'WARN', message })
    assert.equal(parseLogLine(`    ${text}`).at, AT)
    const banner = '==> Starting Serf agent...'
    assert.deepEqual(parseLogLine(banner), { type: 'other', message: banner })
  })

  test('reports a member, by its name where that is certain', () => {
    const join = `${AT} [INFO] serf: EventMemberJoin:`
    assert.deepEqual(reported(`${join} web-1.3fa9c1 fd00::1\n`), {
      type: 'member',
      name: 'web-1.3fa9c1',
    })
    assert.deepEqual(reported(`${join} web\nx 10.0.0.1`), { type: 'member' })
  })

  test('reports whom Serf suspects to have failed', () => {
    const suspect = 'memberlist: Suspect web-1.3fa9c1 has failed, no acks received'
    assert.deepEqual(reported(`${AT} [INFO] ${suspect}`), { type: 'suspect', id: 'web-1.3fa9c1' })
    const failed = 'serf: EventMemberFailed: web-1.3fa9c1 10.0.0.1'
    assert.equal(reported(`${AT} [INFO] ${failed}`).type, 'member')
  })

  test('reports what was refused, and why', () => {
    const refused = (what: string) => reported(`${AT} [ERR] memberlist: ${what} from=10.0.0.9:51`)
    const from = '10.0.0.9:51'
    for (const [what, reason] of [
      ['No installed keys could decrypt the message', 'other-key'],
      ['Remote state is encrypted and encryption is not configured', 'unwanted-key'],
      ['Encryption is configured but remote state is not encrypted', 'no-key'],
      ['received invalid msgType (71), expected pushPullMsg (6)', 'unreadable'],
      ['something new', 'unreadable'],
    ]) {
      const expected = { type: 'refused', from, isJoin: true, reason }
      assert.deepEqual(refused(`failed to receive: ${what}`), expected)
    }
    assert.deepEqual(refused('Decrypt packet failed: No installed keys could decrypt'), {
      type: 'refused',
      from,
      isJoin: false,
      reason: 'other-key',
    })
  })
})
