import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { SILENT_LOG } from '../../../src/lib/log.ts'
import type { PeerCheck } from '../../../src/network/router/reset-connections.ts'
import { createLostPeerWatch } from '../../../src/network/tunnel/lost-peers.ts'
import { untilEqual } from '../../support/eventually.ts'

type Outcome = 'answers' | 'silent' | 'fails'

/** The checks get these outcomes in turn. A further one never ends. */
const setUp = (t: TestContext, ...outcomes: Outcome[]) => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const checks: PeerCheck[] = []
  const watch = createLostPeerWatch({
    check: async (request) => {
      const outcome = outcomes[checks.push(request) - 1] ?? (await new Promise(() => {}))
      if (outcome === 'fails') throw new Error('the router is not running')
      return { isSilent: outcome === 'silent', count: 0 }
    },
    intervalMs: 1,
    log: SILENT_LOG,
    signal: stop.signal,
  })
  return {
    checks,
    mayReset: () => checks.map(({ mayReset }) => mayReset),
    see: (isUp: boolean, addresses = ['own']) =>
      watch.update([{ id: 'h2', name: 'h2', isUp, addresses, transits: ['transit'] }]),
  }
}

describe('the watch of lost hosts', () => {
  test('checks no host that is up, and one that goes down at once', (t) => {
    const { see, checks } = setUp(t)
    see(true)
    see(true)
    assert.deepEqual(checks, [])
    see(false)
    see(false)
    assert.deepEqual(checks, [{ transits: ['transit'], addresses: ['own'], mayReset: true }])
  })

  test('covers an address that has just left the host, but only once', async (t) => {
    const { see, checks } = setUp(t, 'silent')
    see(true, ['own', 'moved'])
    see(false)
    await untilEqual(() => checks.map(({ addresses }) => addresses), [['own', 'moved'], ['own']])
  })

  test('lets a router that has answered miss one ping', async (t) => {
    const { see, mayReset } = setUp(t, 'answers', 'silent', 'answers', 'fails', 'silent')
    see(false)
    await untilEqual(mayReset, [true, false, true, false, false, true])
  })

  test('tries again if its own router could not check', async (t) => {
    const { see, mayReset } = setUp(t, 'fails')
    see(false)
    await untilEqual(mayReset, [true, true])
  })

  test('cuts nothing once the host is up, and checks until its router answers', async (t) => {
    const { see, mayReset } = setUp(t, 'silent', 'silent', 'fails', 'answers')
    see(false)
    see(true)
    await untilEqual(mayReset, [true, false, false, false])
  })
})
