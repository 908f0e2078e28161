import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createSerfLog } from '../../../src/agent/serf/serf-log.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const AT = '2026/01/01 00:00:00'
const REFUTING = 'memberlist: Refuting a suspect message (from: web-1.3fa9c1)'

const logged = (...lines: string[]) => {
  const log = recordingLogger()
  const line = createSerfLog(log)
  for (const text of lines) line(parseLogLine(text))
  return log.lines.map(({ level, message }) => `${level} ${message}`)
}

describe('the Serf log', () => {
  test('is filtered down to warnings and errors', () => {
    const lines = [
      `${AT} [WARN] ${REFUTING}`,
      `${AT} [ERR] serf: Failed to decode the tags`,
      `${AT} [INFO] serf: EventMemberJoin: web-1.3fa9c1 10.0.0.5`,
      '==> Starting Serf agent...',
      '',
    ]
    assert.deepEqual(logged(...lines), [
      `warn serf: ${REFUTING}`,
      'error serf: serf: Failed to decode the tags',
    ])
  })

  test('omits lines that other components report', () => {
    for (const text of [
      'memberlist: failed to receive: No installed keys could decrypt the message from=10.0.0.9:51',
      'memberlist: Decrypt packet failed: No installed keys from=10.0.0.9:51',
      'agent: error joining: 1 error occurred:\n\t* Failed to join 10.0.0.9: refused\n',
      'memberlist: Was able to connect to a.1 over TCP but UDP probes failed, network may be',
    ]) {
      assert.deepEqual(logged(`${AT} [ERR] ${text}`), [], text)
    }
  })

  test('prints a line only once if it is replayed after a reconnect', () => {
    const later = `2026/01/01 00:00:09 [WARN] ${REFUTING}`
    const lines = [`${AT} [WARN] ${REFUTING}`, `${AT} [WARN] ${REFUTING}`, later]
    assert.equal(logged(...lines).length, 2)
    const many = Array.from({ length: 2_000 }, (_, index) => `${AT} [WARN] serf: ${index}`)
    assert.equal(logged(...many, many[1_999] ?? '').length, 2_000)
  })
})
