import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createSerfLog } from '../../../src/agent/serf/serf-log.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const AT = '2026/01/01 00:00:00'
const REFUTING = 'memberlist: Refuting a suspect message (from: web-1.3fa9c1)'

const said = (...lines: string[]) => {
  const log = recordingLogger()
  const line = createSerfLog(log)
  for (const each of lines) line(parseLogLine(each))
  return log.lines.map(({ level, message }) => `${level} ${message}`)
}

describe("serf's log", () => {
  test('is printed as far as it warns or tells of errors, without the rest', () => {
    const lines = [
      `${AT} [WARN] ${REFUTING}`,
      `${AT} [ERR] serf: Failed to decode the tags`,
      `${AT} [INFO] serf: EventMemberJoin: web-1.3fa9c1 10.0.0.5`,
      '==> Starting Serf agent...',
      '',
    ]
    assert.deepEqual(said(...lines), [
      `warn serf: ${REFUTING}`,
      'error serf: serf: Failed to decode the tags',
    ])
  })

  test('has no line of what the agent says in its own words', () => {
    for (const text of [
      'memberlist: failed to receive: No installed keys could decrypt the message from=10.0.0.9:51',
      'memberlist: Decrypt packet failed: No installed keys from=10.0.0.9:51',
      'agent: error joining: 1 error occurred:\n\t* Failed to join 10.0.0.9: refused\n',
      'memberlist: Was able to connect to a.1 over TCP but UDP probes failed, network may be',
    ]) {
      assert.deepEqual(said(`${AT} [ERR] ${text}`), [], text)
    }
  })

  test('that is heard a second time after a lost connection is printed once', () => {
    const later = `2026/01/01 00:00:09 [WARN] ${REFUTING}`
    const lines = [`${AT} [WARN] ${REFUTING}`, `${AT} [WARN] ${REFUTING}`, later]
    assert.equal(said(...lines).length, 2)
    const many = Array.from({ length: 2_000 }, (_, at) => `${AT} [WARN] serf: ${at}`)
    assert.equal(said(...many, many[1_999] ?? '').length, 2_000)
  })
})
