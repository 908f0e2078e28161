import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createAutoscaler,
  isAutoscaleDecider,
  type LoadReadings,
} from '../../src/policies/autoscale/autoscaler.ts'
import { SAMPLE_INTERVAL_MS } from '../../src/policies/autoscale/plan-scaling.ts'
import type { Autoscale } from '../../src/spec/service/policies.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import { toAutoscalerViews } from '../../src/views/policy-views.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { isUp, type SimulatedHost } from '../scheduler/simulated-host.ts'
import {
  CRASH_LOOP,
  down,
  listWrites,
  reportStatus,
  scale,
  seeds,
  simulateWith,
  titlesOn,
} from './simulated-policies.ts'

const POLICY: Autoscale = { min: 2, max: 12, metric: 'cpu', target: 50, scale_down_after: 60_000 }

const web = (policy: Partial<Autoscale> = {}, changes: Partial<ServiceSpec> = {}) =>
  spec({ ...changes, replicas: policy.min ?? 2, autoscale: { ...POLICY, ...policy } })

const UNHEALTHY = { health: { status: 'unhealthy', since: '2027-01-15T08:00:00Z' } } as const

const START_CPU_MS = 20

/** Replicas share the load, except those in `idle`. `silent` hosts give no figures, and `blind` ones zeros. */
const simulateLoad = (service = web(), seed = 1) => {
  const used = new WeakMap<object, { cpuMs: number; connections: number }>()
  const [silent, blind, idle] = [new Set<string>(), new Set<string>(), new Set<string>()]
  const read = ({ id, isOn, containers }: SimulatedHost, at: number): LoadReadings =>
    Object.fromEntries(
      (isOn && !silent.has(id) ? [...containers] : []).map(([key, each]) => [
        key,
        {
          container: `${each.createdAt}`,
          at,
          ...used.get(each),
          ...(blind.has(id) && { cpuMs: 0 }),
        },
      ]),
    )
  const sim = simulateWith(
    ({ table }, { hosts, time }) => {
      let [decide, nextAt] = [createAutoscaler(table), 0]
      return (view) => {
        if (!isAutoscaleDecider(view)) {
          decide = createAutoscaler(table)
          return Number.POSITIVE_INFINITY
        }
        if (time.now >= nextAt) {
          nextAt = time.now + SAMPLE_INTERVAL_MS
          decide(view, new Map(hosts.map((host) => [host.id, read(host, time.now)])), time.now)
        }
        return nextAt - time.now
      }
    },
    { seed },
  )
  const load = (total: number, seconds: number): void =>
    sim.run(seconds * 1000, () => {
      const ready = sim.hosts
        .flatMap(({ containers }) => [...containers])
        .flatMap(([key, each]) => (isUp(each, sim.time.now) && !idle.has(key) ? each : []))
      const share = total / ready.length
      // In a tick of 100 ms, one percent is one millisecond.
      for (const each of ready)
        used.set(each, {
          cpuMs: (used.get(each)?.cpuMs ?? START_CPU_MS) + share,
          connections: share,
        })
    })
  const explain = (id = 'h3') => toAutoscalerViews(sim.host(id).view!)[0]!
  sim.up('h1', { web: service })
  load(100, 15)
  const steps = () => explain().steps.map(({ to }) => to)
  return { ...sim, load, silent, blind, idle, explain, steps }
}

describe('an autoscaled service', () => {
  test('grows within 30 s, by CPU or by connections, and says why', () => {
    for (const seed of seeds(4)) {
      const sim = simulateLoad(web({ metric: seed % 2 ? 'cpu' : 'connections' }), seed)
      sim.load(100, 5 * sim.random())
      sim.load(145, 30)
      assert.equal(sim.where('web').length, 3)
      assert.match(
        sim.explain().steps[0]!.reason,
        /^at least [\d.]+(% CPU| connections) per replica for 15s; the target is 50/,
      )
    }
  })

  test('ignores a short burst and a load within 10 % of the target, and writes nothing then', () => {
    const sim = simulateLoad(web({ metric: 'connections' }))
    sim.load(900, 10)
    sim.load(109, 30)
    assert.deepEqual([listWrites(sim, 90_000), sim.steps()], [[], []])
  })

  test('at most doubles or halves in a step, and is a problem while it is at its maximum', () => {
    const sim = simulateLoad(web({ min: 1, target: 100 }))
    sim.load(5_000, 90)
    sim.load(0, 55)
    assert.deepEqual(sim.steps(), [4, 8, 12])
    assert.deepEqual(titlesOn(sim, 'h2'), ['shop/web has reached its maximum of 12 replicas'])
    sim.load(0, 260)
    assert.deepEqual([sim.steps(), titlesOn(sim, 'h2')], [[4, 8, 12, 6, 3, 2, 1], []])
  })

  test('shrinks only to what the highest reading of the window needs', () => {
    const sim = simulateLoad()
    scale(sim, { web: 6 })
    sim.load(0, 30)
    sim.load(240, 10)
    sim.load(0, 50)
    assert.deepEqual(sim.steps(), [5])
  })

  test('does not oscillate under a noisy load that comes in waves', () => {
    for (const seed of seeds(5)) {
      const sim = simulateLoad(web(), seed)
      const peak = 130 + 200 * sim.random()
      for (let count = 0; count < 80; count++)
        sim.load(count % 10 < 5 ? peak * (0.95 + 0.1 * sim.random()) : peak * sim.random(), 5)
      assert.ok(
        sim.explain().steps.every(({ from, to }) => to > from),
        `${seed}: ${sim.steps()}`,
      )
      assert.ok(Math.abs(sim.explain().replicas - peak / 50) < 1.3)
    }
  })

  const holds: [RegExp, (sim: ReturnType<typeof simulateLoad>) => void][] = [
    [
      /it is being updated/,
      (sim) => {
        const needs = [{ service: 'db', condition: 'service_healthy' } as const]
        reportStatus(sim, 'db/1', { state: 'pulling' })
        sim.up('h1', { db: spec(), web: web({}, { version: 'bbbbbbbb', needs }) })
      },
    ],
    [/replica 2 is in a crash loop/, (sim) => reportStatus(sim, 'web/2', CRASH_LOOP)],
    [/replica 2 is not ready/, (sim) => reportStatus(sim, 'web/2', { state: 'starting' })],
    [/there are no figures of replica . on h2/, (sim) => sim.silent.add('h2')],
    [/there are no figures of replica . on h3/, (sim) => sim.blind.add('h3')],
    [/it is scaled to 0/, (sim) => scale(sim, { web: 0 })],
  ]
  for (const [reason, cause] of holds)
    test(`stands still while ${reason.source.replace('.', 'N')}`, () => {
      const sim = simulateLoad()
      scale(sim, { web: 3 })
      sim.load(150, 10)
      cause(sim)
      sim.load(900, 40)
      sim.load(0, 80)
      assert.deepEqual(sim.steps(), [])
      assert.match(sim.explain().hold!, reason)
    })

  const report = (
    sim: ReturnType<typeof simulateLoad>,
    numbers: number[],
    status: Partial<TaskStatus>,
  ) => {
    for (const number of numbers) reportStatus(sim, `web/${number}`, status)
  }

  for (const metric of ['cpu', 'connections'] as const)
    test(`grows by ${metric} while overload fails the health check of every replica`, () => {
      const sim = simulateLoad(web({ metric }))
      report(sim, [1, 2], UNHEALTHY)
      sim.load(390, 25)
      assert.deepEqual(sim.steps(), [4])
      report(sim, [3, 4], UNHEALTHY)
      sim.load(390, 90)
      assert.deepEqual(sim.steps(), [4, 8])
    })

  const outOfService: Record<string, Partial<TaskStatus>> = {
    'is unhealthy': UNHEALTHY,
    'is restarted': { state: 'starting', restarts: 1 },
  }
  for (const [how, status] of Object.entries(outOfService)) {
    test(`makes up for a replica that ${how} if the others are overloaded`, () => {
      const sim = simulateLoad()
      report(sim, [2], status)
      sim.idle.add('shop/web/2')
      sim.load(50, 40)
      assert.deepEqual(sim.steps(), [])
      sim.load(100, 120)
      assert.deepEqual(sim.steps(), [3])
    })

    test(`does not shrink while a replica ${how}`, () => {
      const sim = simulateLoad()
      scale(sim, { web: 4 })
      sim.load(200, 10)
      report(sim, [2], status)
      sim.load(0, 150)
      assert.deepEqual(sim.steps(), [])
      assert.match(sim.explain().hold!, /does not shrink while replica 2/)
    })
  }

  test('does not grow if its replicas are unhealthy without load', () => {
    const sim = simulateLoad()
    report(sim, [1, 2], UNHEALTHY)
    sim.load(20, 120)
    assert.deepEqual(sim.steps(), [])
  })

  test('grows only once if it is busy and no new replica ever passes its health check', () => {
    const sim = simulateLoad()
    report(sim, seeds(12), UNHEALTHY)
    sim.load(900, 150)
    assert.deepEqual(sim.steps(), [4])
    assert.match(sim.explain().hold!, /none of the new replicas has become ready/)
  })

  test('does not grow while a replica has no host, but shrinks', () => {
    const sim = simulateLoad(web({}, placed({ memory: 6e8 })))
    sim.load(900, 90)
    assert.match(sim.explain().hold!, /it cannot grow/)
    sim.load(0, 80)
    assert.deepEqual(sim.steps(), [4, 2])
  })

  test('keeps its number at up, within the range, and can be scaled only within it', () => {
    const sim = simulateLoad()
    sim.load(190, 30)
    const numberAfterUp = (service: ServiceSpec): number => {
      sim.up('h2', { web: service })
      sim.load(190, 8)
      return sim.where('web').length
    }
    assert.deepEqual([web(), web({ max: 3 }), web({ min: 5 })].map(numberAfterUp), [4, 3, 5])
    assert.throws(() => scale(sim, { web: 13 }), /autoscaled from 5 to 12/)
    scale(sim, { web: 0 }, 'h2')
    assert.deepEqual([web(), spec()].map(numberAfterUp), [2, 1])
  })

  test('keeps its number when an update is rolled back, and goes on', () => {
    const sim = simulateLoad()
    sim.load(190, 30)
    sim.up('h2', { web: web({}, { version: 'bbbbbbbb', image: 'bad' }) })
    sim.load(190, 15)
    assert.equal(sim.where('web').length, 4)
    sim.load(290, 30)
    assert.equal(sim.where('web').length, 6)
  })

  for (const command of ['up', 'down'])
    test(`grows in a partition, which does not undo an earlier ${command} on the other side`, () => {
      const sim = simulateLoad()
      sim.partition({ side: ['h3'] })
      if (command === 'up') sim.up('h3', { web: spec({ version: 'bbbbbbbb' }) })
      else down(sim, 'h3')
      sim.load(900, 45)
      assert.ok(sim.explain('h1').replicas > 2)
      sim.partition({ side: [] })
      sim.load(900, 30)
      assert.equal(sim.where('web').length, command === 'up' ? 1 : 0)
    })

  test('is taken over from a dead host by another, which waits a whole window to shrink it', () => {
    const sim = simulateLoad()
    sim.load(190, 30)
    sim.load(0, 50)
    sim.host('h1').kill()
    sim.load(0, 65)
    assert.deepEqual(sim.steps(), [4])
    sim.load(0, 30)
    assert.deepEqual(sim.steps(), [4, 2])
  })

  test('grows while other services are deployed and its host restarts its node', () => {
    const sim = simulateLoad()
    sim.host('h1').boot()
    for (const count of seeds(6)) {
      sim.up('h2', { [`other${count}`]: spec({ replicas: 0 }) })
      sim.load(190, 5)
    }
    assert.deepEqual(sim.steps(), [4])
  })
})
