import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const AT = '2026/01/01 00:00:00'
const classify = (line: string) => {
  const { at: _at, level: _level, message: _message, ...rest } = parseLogLine(line)
  return rest
}

describe("a line of Serf's log", () => {
  test('is parsed into its time, level and message', () => {
    const text = `${AT} [WARN] serf: something\n\tand more\n`
    const message = 'serf: something\n\tand more'
    assert.deepEqual(parseLogLine(text), { type: 'other', at: AT, level: 'WARN', message })
    assert.equal(parseLogLine(`    ${text}`).at, AT)
    const banner = '==> Starting Serf agent...'
    assert.deepEqual(parseLogLine(banner), { type: 'other', message: banner })
  })

  test('reports a member event, with the name if it is unambiguous', () => {
    const join = `${AT} [INFO] serf: EventMemberJoin:`
    assert.deepEqual(classify(`${join} web-1.3fa9c1 fd00::1\n`), {
      type: 'member',
      name: 'web-1.3fa9c1',
    })
    assert.deepEqual(classify(`${join} web\nx 10.0.0.1`), { type: 'member' })
  })

  test('reports a member that Serf suspects has failed', () => {
    const suspect = 'memberlist: Suspect web-1.3fa9c1 has failed, no acks received'
    assert.deepEqual(classify(`${AT} [INFO] ${suspect}`), { type: 'suspect', id: 'web-1.3fa9c1' })
    const failed = 'serf: EventMemberFailed: web-1.3fa9c1 10.0.0.1'
    assert.equal(classify(`${AT} [INFO] ${failed}`).type, 'member')
  })

  test('reports a refused join or packet, with the reason', () => {
    const refused = (detail: string) =>
      classify(`${AT} [ERR] memberlist: ${detail} from=10.0.0.9:51`)
    const from = '10.0.0.9:51'
    for (const [detail, reason] of [
      ['No installed keys could decrypt the message', 'other-key'],
      ['Remote state is encrypted and encryption is not configured', 'unwanted-key'],
      ['Encryption is configured but remote state is not encrypted', 'no-key'],
      ['received invalid msgType (71), expected pushPullMsg (6)', 'unreadable'],
      ['something new', 'unreadable'],
    ]) {
      const expected = { type: 'refused', from, isJoin: true, reason }
      assert.deepEqual(refused(`failed to receive: ${detail}`), expected)
    }
    assert.deepEqual(refused('Decrypt packet failed: No installed keys could decrypt'), {
      type: 'refused',
      from,
      isJoin: false,
      reason: 'other-key',
    })
  })
})
