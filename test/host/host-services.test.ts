import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import { CLOSED_FILTER } from '../../src/cluster/store/filter-table.ts'
import type { ServicesSession } from '../../src/host/host-services.ts'
import { createHostServices } from '../../src/host/host-services.ts'
import type { RunningHost } from '../../src/host/running-host.ts'
import { untilAborted } from '../../src/lib/time.ts'
import { untilEqual } from '../support/eventually.ts'
import { runHost, signalOf } from './fixtures.ts'

const setUp = (
  t: TestContext,
  loopsOf: (session: ServicesSession) => (() => Promise<unknown>)[],
) => {
  const sessions: ServicesSession[] = []
  let now = 0
  const stop = new AbortController()
  const services = createHostServices({
    open: async (session) => {
      sessions.push(session)
      return { host: {} as RunningHost, loops: loopsOf(session) }
    },
    catalog: createCatalog({ self: 'h1.1' }),
    clock: { now: () => (now += 20_000), wall: () => 0 },
    followDepartures: () => {},
    onChildren: () => {},
    onFilterChange: () => {},
    onProblem: () => {},
    stop: stop.signal,
    signal: signalOf(t),
  })
  return { services, sessions, stop }
}

describe('a host', () => {
  test('reports the failure of a loop only once the others have ended', async (t) => {
    let hasEnded = false
    const { services } = setUp(t, ({ signal }) => [
      () => Promise.reject(new Error('disk full')),
      async () => {
        await untilAborted(signal)
        await setImmediate()
        hasEnded = true
      },
    ])
    await assert.rejects(services.run(), /disk full/)
    assert.ok(hasEnded)
  })

  test('is opened again when it asks for that, but not when its node stops', async (t) => {
    const { services, sessions, stop } = setUp(t, ({ signal }) => [() => untilAborted(signal)])
    const ended = () => sessions.map(({ signal }) => signal.aborted)
    void services.run()
    sessions[0]!.reopen()
    await untilEqual(ended, [true, false])
    stop.abort()
    await setImmediate()
    assert.deepEqual(ended(), [true, true])
  })

  test('answers the API only once it has a view', async (t) => {
    const { services, sessions } = setUp(t, () => [])
    void services.run()
    await assert.rejects(services.api!.hosts({}), { code: 'unavailable' })
    const asking = services.api!.hosts({})
    sessions[0]!.onView(runHost().view, [])
    assert.equal((await asking).self, 'h1')
  })

  test('follows no peer before it has read its records', (t) => {
    assert.equal(setUp(t, () => []).services.peerFilter(), CLOSED_FILTER)
  })
})
