import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createRefusalTracker } from '../../../src/cluster/diagnostics/refusals.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const line = (text: string, from = '10.0.0.9:51234') =>
  parseLogLine(`2026/11/23 16:00:00 [ERR] memberlist: ${text} from=${from}\n`)
const OTHER_KEY = 'failed to receive: No installed keys could decrypt the message'
const PACKET = 'Decrypt packet failed: No installed keys could decrypt the message'
const NO_KEY = 'failed to receive: Encryption is configured but remote state is not encrypted'

describe('refused packets and joins', () => {
  test('are all counted, and logged once per source and reason', () => {
    const refusals = createRefusalTracker(() => 0)
    const messages = [OTHER_KEY, OTHER_KEY, NO_KEY, PACKET, PACKET].map(
      (text) => refusals.onSerfLine(line(text))?.message,
    )
    assert.deepEqual(messages, [
      '10.0.0.9 tried to join with the secret of another cluster, or with an old gossip key: refused',
      undefined,
      '10.0.0.9 tried to join without a secret: refused',
      undefined,
      undefined,
    ])
    assert.equal(refusals.onSerfLine(line(OTHER_KEY, '[fd00::9]:4000'))?.from, 'fd00::9')
    assert.deepEqual(refusals.counts(), { 'other-key': 5, 'no-key': 1, unreadable: 0 })
  })

  test('are logged again after ten minutes', () => {
    let now = 0
    const refusals = createRefusalTracker(() => now)
    assert.ok(refusals.onSerfLine(line(OTHER_KEY)))
    now = 599_999
    assert.equal(refusals.onSerfLine(line(OTHER_KEY)), undefined)
    now = 600_000
    assert.ok(refusals.onSerfLine(line(OTHER_KEY)))
  })

  test('from thousands of spoofed sources are counted, but only a few are logged', () => {
    let now = 0
    const refusals = createRefusalTracker(() => now)
    let loggedCount = 0
    for (let index = 0; index < 10_000; index++) {
      if (refusals.onSerfLine(line(PACKET, `10.1.${index >> 8}.${index & 255}:1`))) loggedCount++
    }
    assert.equal(loggedCount, 32)
    assert.equal(refusals.counts()['other-key'], 10_000)
    // Sources that have gone quiet make room for others.
    now = 700_000
    assert.ok(refusals.onSerfLine(line(OTHER_KEY, '10.9.9.9:1')))
  })

  test('do not include other lines of the Serf log', () => {
    const refusals = createRefusalTracker(() => 0)
    for (const text of [
      '2026/11/23 16:00:00 [INFO] serf: EventMemberJoin: a.1 10.0.0.1',
      '2026/11/23 16:00:00 [WARN] memberlist: Refuting a suspect message (from: a.1)',
      `2026/11/23 16:00:00 [ERR] memberlist: ${'x'.repeat(100_000)}`,
      '',
    ]) {
      assert.equal(refusals.onSerfLine(parseLogLine(text)), undefined)
    }
    assert.deepEqual(refusals.counts(), { 'other-key': 0, 'no-key': 0, unreadable: 0 })
  })
})
