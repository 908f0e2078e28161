import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createRefusalTracker } from '../../../src/cluster/diagnostics/refusals.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'

const line = (what: string, from = '10.0.0.9:51234') =>
  parseLogLine(`2026/11/23 16:00:00 [ERR] memberlist: ${what} from=${from}\n`)
const OTHER_KEY = 'failed to receive: No installed keys could decrypt the message'
const PACKET = 'Decrypt packet failed: No installed keys could decrypt the message'
const NO_KEY = 'failed to receive: Encryption is configured but remote state is not encrypted'

describe('what Serf refuses', () => {
  test('is said once for each source and reason, in words, and counted', () => {
    const refusals = createRefusalTracker(() => 0)
    const said = [OTHER_KEY, OTHER_KEY, NO_KEY, PACKET, PACKET].map(
      (what) => refusals.line(line(what))?.message,
    )
    assert.deepEqual(said, [
      '10.0.0.9 tried to join with the secret of another cluster, or with an old gossip key: refused',
      undefined,
      '10.0.0.9 tried to join without a secret: refused',
      undefined,
      undefined,
    ])
    assert.equal(refusals.line(line(OTHER_KEY, '[fd00::9]:4000'))?.from, 'fd00::9')
    assert.deepEqual(refusals.counts(), { 'other-key': 5, 'no-key': 1, unreadable: 0 })
  })

  test('is said again after ten minutes', () => {
    let now = 0
    const refusals = createRefusalTracker(() => now)
    assert.ok(refusals.line(line(OTHER_KEY)))
    now = 599_999
    assert.equal(refusals.line(line(OTHER_KEY)), undefined)
    now = 600_000
    assert.ok(refusals.line(line(OTHER_KEY)))
  })

  test('from thousands of made-up sources is counted, and named for a few', () => {
    let now = 0
    const refusals = createRefusalTracker(() => now)
    let said = 0
    for (let at = 0; at < 10_000; at++) {
      if (refusals.line(line(PACKET, `10.1.${at >> 8}.${at & 255}:1`))) said++
    }
    assert.equal(said, 32)
    assert.equal(refusals.counts()['other-key'], 10_000)
    // Those that are quiet make room for others.
    now = 700_000
    assert.ok(refusals.line(line(OTHER_KEY, '10.9.9.9:1')))
  })

  test('is nothing else that Serf says', () => {
    const refusals = createRefusalTracker(() => 0)
    for (const text of [
      '2026/11/23 16:00:00 [INFO] serf: EventMemberJoin: a.1 10.0.0.1',
      '2026/11/23 16:00:00 [WARN] memberlist: Refuting a suspect message (from: a.1)',
      `2026/11/23 16:00:00 [ERR] memberlist: ${'x'.repeat(100_000)}`,
      '',
    ]) {
      assert.equal(refusals.line(parseLogLine(text)), undefined)
    }
    assert.deepEqual(refusals.counts(), { 'other-key': 0, 'no-key': 0, unreadable: 0 })
  })
})
