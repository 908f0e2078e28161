import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import { CLOSED_FILTER } from '../../src/cluster/store/filter-table.ts'
import type { ServicesSession } from '../../src/host/host-services.ts'
import { createHostServices } from '../../src/host/host-services.ts'
import type { RunningHost } from '../../src/host/running-host.ts'
import { deferred } from '../../src/lib/async.ts'
import { untilAborted } from '../../src/lib/time.ts'
import { untilEqual } from '../support/eventually.ts'
import { createMemoryTable, runHost, signalOf } from './fixtures.ts'

const setUp = (
  t: TestContext,
  loopsOf: (session: ServicesSession) => (() => Promise<unknown>)[],
  { clockStepMs = 20_000 } = {},
) => {
  const hosts: RunningHost[] = []
  const sessions: ServicesSession[] = []
  let now = 0
  const stop = new AbortController()
  const services = createHostServices({
    open: async (session) => {
      sessions.push(session)
      const host = {
        table: createMemoryTable(),
        step: () => {},
        isTunnelPending: () => false,
        anchorsSettled: async () => {},
      } as RunningHost
      hosts.push(host)
      return { host, loops: loopsOf(session) }
    },
    catalog: createCatalog({ self: 'h1.1' }),
    clock: { now: () => (now += clockStepMs), wall: () => 0 },
    followDepartures: () => {},
    onChildren: () => {},
    onFilterChange: () => {},
    onProblem: () => {},
    stop: stop.signal,
    signal: signalOf(t),
  })
  return { services, sessions, hosts, stop }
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

  test('goes on after its node is told to stop, until its router has a joining host', async (t) => {
    const { services, sessions, hosts, stop } = setUp(
      t,
      ({ signal }) => [() => untilAborted(signal)],
      { clockStepMs: 0 },
    )
    void services.run()
    await setImmediate()
    let asked = 0
    hosts[0]!.isTunnelPending = () => !sessions[0]!.signal.aborted && ++asked < 4
    stop.abort()
    await services.untilStopped()
    assert.deepEqual([asked, sessions[0]!.signal.aborted], [4, true])
  })

  test('stops although its router never gets that host', async (t) => {
    const { services, hosts, stop } = setUp(t, ({ signal }) => [() => untilAborted(signal)])
    void services.run()
    await setImmediate()
    hosts[0]!.isTunnelPending = () => true
    stop.abort()
    await services.untilStopped()
  })

  test('answers the API only once it has a view', async (t) => {
    const { services, sessions } = setUp(t, () => [])
    void services.run()
    await assert.rejects(services.api!.hosts({}), { code: 'unavailable' })
    const asking = services.api!.hosts({})
    sessions[0]!.onView(runHost().view, [])
    assert.equal((await asking).self, 'h1')
  })

  test('still answers the API while its node stops', async (t) => {
    const { services, sessions, stop } = setUp(t, () => [])
    void services.run()
    sessions[0]!.onView(runHost().view, [])
    stop.abort()
    await setImmediate()
    assert.equal((await services.api!.hosts({})).self, 'h1')
  })

  test('follows no peer before it has read its records', (t) => {
    assert.equal(setUp(t, () => []).services.peerFilter(), CLOSED_FILTER)
  })
})

describe('a host that reopens', () => {
  const { view } = runHost()
  const start = async (t: TestContext) => {
    const { services, sessions, hosts } = setUp(t, () => [], { clockStepMs: 0 })
    void services.run()
    await setImmediate()
    sessions[0]!.onView(view, [])
    const reopen = async () => {
      sessions[0]!.reopen()
      await untilEqual(() => sessions.length, 2)
      sessions[1]!.onView(view, [])
    }
    return { api: services.api!, sessions, hosts, reopen }
  }

  test('writes an edit to its new table', async (t) => {
    const { api, sessions, hosts, reopen } = await start(t)
    sessions[0]!.reopen()
    await Promise.all([api.scale('shop', { web: 3 }), reopen()])
    assert.deepEqual(
      hosts.map(({ table }) => table.isEmpty()),
      [true, false],
    )
  })

  test('plans no edit on the view of its previous session', async (t) => {
    const { api, sessions } = await start(t)
    sessions[0]!.reopen()
    await untilEqual(() => sessions.length, 2)
    const scaling = api.scale('shop', { web: 3 })
    sessions[1]!.onView(runHost({}).view, [])
    await assert.rejects(scaling, { code: 'not-found' })
  })

  test('reads its file only once an edit that it has accepted is in it', async (t) => {
    const { api, sessions, hosts } = await start(t)
    const saved = deferred()
    hosts[0]!.table.save = () => saved.promise
    const scaling = api.scale('shop', { web: 3 })
    await untilEqual(() => hosts[0]!.table.isEmpty(), false)
    sessions[0]!.reopen()
    await setImmediate()
    assert.equal(sessions.length, 1)
    saved.resolve()
    await scaling
    await untilEqual(() => sessions.length, 2)
  })

  test('runs no pass of its previous session after a slow request', async (t) => {
    const { api, hosts, reopen } = await start(t)
    hosts[0]!.requestReplica = reopen
    hosts[0]!.step = () => assert.fail('a pass on outdated records')
    await api.controlReplicas('shop', {
      action: 'restart',
      replicas: [{ service: 'web', number: 1 }],
    })
  })

  test('refuses a request that has reached its previous custodian', async (t) => {
    const { api, hosts, reopen } = await start(t)
    const accept = t.mock.fn()
    const custody = async () => {
      await reopen()
      return { accept }
    }
    hosts[0]!.policies = { custody } as never
    await assert.rejects(api.custody.accept({ volume: 'data' }), { code: 'conflict' })
    assert.equal(accept.mock.callCount(), 0)
  })
})
