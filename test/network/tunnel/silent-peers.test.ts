import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSilentPeerWatch } from '../../../src/network/tunnel/silent-peers.ts'
import { untilEqual } from '../../support/eventually.ts'

const peer = (id: string, changes = {}) => ({
  id,
  member: `${id}.1`,
  transits: [id],
  isReported: false,
  ...changes,
})

/** The router of `dead` answers no ping, and that of `unknown` cannot be asked. */
const setUp = (t: TestContext, watchMs = 60_000) => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const dead = new Set(['dead'])
  const pinged = new Set<string>()
  const reports: string[] = []
  const watch = createSilentPeerWatch({
    ping: async ([address = '']) => {
      pinged.add(address)
      if (!dead.has(address)) return address === 'unknown' ? undefined : 'answered'
      return sleep(5, 'silent' as const)
    },
    onChange: () => reports.push(watch.silent().join()),
    timing: { silentAfterMs: 1, watchMs },
    signal: stop.signal,
  })
  return { watch, dead, pinged, reports }
}

describe('the watch of suspected hosts', () => {
  test('lists one while its router does not answer, and pings no other', async (t) => {
    const { watch, dead, pinged, reports } = setUp(t)
    const ids = ['alive', 'unknown', 'unrouted', 'dead']
    watch.update(
      [...ids, 'unsuspected'].map((id) => peer(id, id === 'unrouted' && { transits: [] })),
    )
    for (const id of ids) watch.onSuspicion(`${id}.1`)
    await untilEqual(watch.silent, ['dead'])
    dead.clear()
    await untilEqual(watch.silent, [])
    assert.deepEqual([...pinged], ['alive', 'unknown', 'dead'])
    assert.deepEqual(reports, ['dead', ''])
  })

  test('pings a host once at a time, however often it is suspected', (t) => {
    const ping = t.mock.fn(async () => 'answered' as const)
    const watch = createSilentPeerWatch({ ping, onChange: () => {}, signal: t.signal })
    watch.update([peer('h2')])
    watch.onSuspicion('h2.1')
    watch.onSuspicion('h2.1')
    assert.equal(ping.mock.callCount(), 1)
  })

  test("follows another host's report once, and then gives up", async (t) => {
    const { watch, pinged, reports } = setUp(t, 50)
    const reported = [peer('dead', { isReported: true })]
    watch.update(reported)
    await untilEqual(() => reports, ['dead', ''])
    pinged.clear()
    watch.update(reported)
    assert.equal(pinged.size, 0)
  })
})
