import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { FENCE_AFTER_MS } from '../../src/scheduler/fencing.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { KILL_MARGIN_MS } from '../../src/scheduler/kill-deadlines.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { down, scale } from '../policies/simulated-policies.ts'
import { MAJORITY, SLOW, scheduled, simulateSchedule } from '../policies/simulated-schedules.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { joining } from '../runtime/replicas/joining.ts'
import { job } from './job-fixtures.ts'
import { STOP_MS } from './simulated-host.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const TEN_MINUTES_MS = 600_000
const cron = placed({ is_once: true }, { in_place: true })

/** The agents are past their start, and `cron` is on a host whose containers take ten minutes to stop. */
const deploy = (services: Record<string, ServiceSpec> = { cron }, hosts = 3, seed = 1) => {
  const sim = createSimulation(hosts, seed)
  sim.up('h1', services)
  sim.run(FENCE_AFTER_MS)
  const owner = sim.host(sim.where('cron')[0]!)
  owner.stopMs = TEN_MINUTES_MS
  const other = sim.hosts.find((host) => host !== owner)!.id
  const run = (ms: number): void =>
    sim.run(ms, () => assert.ok(sim.where('cron').length <= 1, `at ${sim.time.now}`))
  const cut = (): void => sim.partition({ side: [owner.id] })
  const assertTakenOver = (): void => {
    run(45_000)
    assert.equal(sim.where('cron').filter((id) => id !== owner.id).length, 1)
  }
  return { sim, owner, other, run, cut, assertTakenOver }
}

describe('a host in a minority ends a singleton that is slow to stop before another starts it', () => {
  test('with the margin to spare, and after more than the default grace period', () => {
    for (let seed = 1; seed <= 4; seed++) {
      const { sim, owner, cut } = deploy({ cron }, 3, seed)
      const times = { signal: 0, end: 0, takeover: 0 }
      cut()
      sim.run(45_000, () => {
        const container = owner.containers.get('shop/cron/1')
        if (container?.exitsAt === undefined && container) times.signal = sim.time.now
        if (container) times.end = sim.time.now
        if (!sim.where('cron').some((id) => id !== owner.id)) times.takeover = sim.time.now
      })
      assert.equal(times.end - times.signal, FENCE_AFTER_MS - KILL_MARGIN_MS + STOP_MS)
      assert.ok(times.end - times.signal > 10_000)
      // The simulated hosts notice up to 2 s apart, and the minority waits 2 s more until it acts.
      assert.ok(times.takeover - times.end >= KILL_MARGIN_MS - 4_000, JSON.stringify(times))
      assert.equal(sim.where('cron').length, 1)
    }
  })

  const stops: Record<string, (sim: Simulation, owner: string, other: string) => void> = {
    'a drain': (sim, owner, other) =>
      sim.on(other, (table, view) => updateHostSpec(table, view, owner, { drained: true })),
    'a lower scale': (sim, _, other) => scale(sim, { cron: 0 }, other),
    down: (sim, _, other) => down(sim, other),
  }
  for (const [cause, stop] of Object.entries(stops))
    test(`if ${cause} had begun to stop it before the cut`, () => {
      const { sim, owner, other, run, cut, assertTakenOver } = deploy()
      stop(sim, owner.id, other)
      run(5_000)
      cut()
      run(10_000)
      sim.up(other, { cron: { ...cron, version: 'bbbbbbbb' } })
      scale(sim, { cron: 1 }, other)
      assertTakenOver()
    })

  for (const second of [4, 8, 20])
    test(`if its agent restarts ${second} s after the cut`, () => {
      const { owner, run, cut, assertTakenOver } = deploy()
      cut()
      run(second * 1_000)
      const { member, members } = owner
      owner.boot()
      Object.assign(owner, { member, members })
      assertTakenOver()
    })

  test('and does not start it again while a new agent waits for the records of its peers', () => {
    const { sim, owner, run, cut } = deploy()
    cut()
    run(7_000)
    const { member, members } = owner
    owner.boot()
    Object.assign(owner, { member, members })
    sim.starts.length = 0
    run(15_000)
    assert.deepEqual([sim.starts, sim.where('cron')], [[], []])
  })

  test('together with the replicas that share its namespaces', () => {
    const { sim, owner, cut, assertTakenOver } = deploy({ cron, side: joining('cron') })
    cut()
    assertTakenOver()
    assert.deepEqual([...owner.containers.keys()], [])
    assert.deepEqual(sim.where('side'), sim.where('cron'))
  })

  test('if it is the run of a scheduled job', () => {
    const sim = simulateSchedule(scheduled('40,45 * * * * *', { ...MAJORITY, ...SLOW }))
    sim.until(42)
    const owner = sim.lastHost()
    owner.stopMs = TEN_MINUTES_MS
    sim.partition({ side: [owner.id] })
    sim.until(110)
    assert.notEqual(sim.lastHost(), owner)
    assert.deepEqual(sim.overlaps(), [])
    assert.ok(sim.runs()[0]!.lastSeen < 42 + FENCE_AFTER_MS / 1_000)
  })
})

describe('a replica has no deadline', () => {
  test('once the majority is back, which then waits for its stop', () => {
    const { sim, owner, run, cut } = deploy()
    cut()
    run(15_000)
    assert.equal(owner.killDeadlines.size, 1)
    sim.partition({ side: [] })
    run(60_000)
    assert.deepEqual(sim.where('cron'), [owner.id])
  })

  test('on exactly half of the hosts', () => {
    const { sim, owner, other, run } = deploy({ cron }, 4)
    sim.partition({ side: [owner.id, other] })
    run(45_000)
    assert.deepEqual([owner.killDeadlines.size, sim.where('cron')], [0, [owner.id]])
  })

  test('if it may run twice, or if no other host would start it', () => {
    const once = (placement: object) => placed({ is_once: true, ...placement }).placement
    const pin = { constraints: [{ key: 'node.hostname', is: true, value: 'h1' }] }
    const sim = createSimulation(3)
    sim.up('h1', {
      cron: spec({ placement: once(pin) }),
      web: placed(pin),
      db: spec({ placement: once({ ...pin, has_data: true, volumes: ['data'] }) }),
      agent: spec({ placement: once({ is_global: true }) }),
      migrate: job('slow', { placement: once(pin) }),
    })
    sim.run(FENCE_AFTER_MS)
    sim.host('h1').stopMs = TEN_MINUTES_MS
    sim.partition({ side: ['h1'] })
    sim.run(12_000)
    assert.equal(sim.host('h1').containers.size, 5)
    assert.deepEqual([...sim.host('h1').killDeadlines.keys()], ['shop/cron/1'])
  })
})
