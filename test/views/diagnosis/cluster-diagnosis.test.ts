import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { diagnoseCluster } from '../../../src/views/diagnosis/cluster-diagnosis.ts'
import type { DiagnosisInput } from '../../../src/views/diagnosis/problem.ts'
import {
  type HostView,
  type PlacementView,
  toPlacementView,
} from '../../../src/views/placement-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import {
  CRASH_LOOP,
  diagnoseView,
  pinnedTo,
  reportStatus,
} from '../../policies/simulated-policies.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { deploy } from '../../scheduler/health/fixtures.ts'
import { afterJob, job, needing } from '../../scheduler/job-fixtures.ts'
import type { Simulation } from '../../scheduler/simulation.ts'
import { CLOCK } from './placement-fixture.ts'

const describeAll = (input: DiagnosisInput): string[] =>
  diagnoseCluster(input).map(({ severity, kind, title }) => `${severity} ${kind}: ${title}`)

const diagnoseLater = (sim: Simulation, clock = CLOCK): string[] => {
  sim.run(20_000)
  const view = sim.host('h3').view!
  return describeAll({
    placement: toPlacementView(view, clock),
    services: toServiceViews(view, new Map()),
    members: [],
    clock,
  })
}

const diagnosePlacement = (changes: Partial<PlacementView>): string[] =>
  describeAll({
    placement: { self: 'h1', hosts: [], replicas: [], notices: [], ...changes },
    services: [],
    members: [{ id: 'stopped', status: 'left' }],
    clock: CLOCK,
  })

describe('the diagnosis of hosts', () => {
  const GONE = { state: 'gone' } as const
  const cases: [string, Partial<HostView>[], string?][] = [
    ['a lost host', [{}, { state: 'missing' }], 'host-lost: h2 is lost'],
    ['a minority', [{}, GONE, GONE], 'partition: h1 is cut off from h2 and h3'],
    [
      'at most three of many hosts',
      [{}, {}, ...Array(5).fill(GONE)],
      'partition: h1 and h2 are cut off from h3, h4, h5 and 2 more',
    ],
    [
      'a broken link',
      [{ unreached: ['h2'] }, { unreached: ['h1'] }, {}],
      'partition: h1 and h2 cannot reach each other',
    ],
    ['no link that only one end misses', [{ unreached: ['h2'] }, {}, {}]],
    [
      'a stopped node',
      [{}, { ...GONE, member: 'stopped' }],
      'node-stopped: the node of h2 is stopped',
    ],
    ['a silent engine', [{ state: 'degraded' }], 'host-degraded: h1 is degraded'],
    ['a full disk', [{ disk_warnings: ['97%'] }], 'disk-low: the disk of h1 is nearly full'],
    [
      'no host that has left or is drained',
      [{}, { ...GONE, left: true }, { ...GONE, drained: true }],
    ],
    ['no silent engine of a drained host', [{}, { state: 'degraded', drained: true }]],
    [
      'a lost host beside a drained one',
      [{ state: 'degraded', drained: true }, GONE],
      'host-lost: h2 is lost',
    ],
    [
      'a drained host that is cut off',
      [{ state: 'degraded', drained: true }, GONE, GONE],
      'partition: h1 is cut off from h2 and h3',
    ],
    [
      'the full disk of a drained host, where data may stay',
      [{ state: 'drained', disk_warnings: ['97%'] }],
      'disk-low: the disk of h1 is nearly full',
    ],
  ]
  for (const [name, changes, expected] of cases)
    test(`names ${name}`, () => {
      const hosts = changes.map(
        (each, at): HostView => ({
          id: `h${at + 1}`,
          name: `h${at + 1}`,
          member: '',
          state: 'up',
          labels: {},
          replicas: 0,
          fetching: [],
          warnings: [],
          ...each,
        }),
      )
      assert.deepEqual(diagnosePlacement({ hosts }), expected ? [`warning ${expected}`] : [])
    })
})

describe('the diagnosis of services', () => {
  const UNHEALTHY = { health: { status: 'unhealthy', since: '2027-01-15T08:00:00Z' } } as const

  test('says that the host of an unhealthy replica is overloaded', () => {
    const sim = deploy({ web: spec(pinnedTo('h2')) })
    sim.host('h2').engine.overload = 'CPU pressure 93 %'
    reportStatus(sim, 'web/1', UNHEALTHY)
    sim.run(2_000)
    assert.equal(
      diagnoseView(sim.host('h1').view!)[0]?.detail,
      'it is unhealthy on an overloaded host',
    )
  })

  test('traces a crash loop through its dependency to a lost host, but not an unrelated one', () => {
    const sim = deploy({
      db: spec(pinnedTo('h1')),
      web: needing('db', 'service_started', pinnedTo('h2')),
      mail: spec(pinnedTo('h2')),
    })
    sim.host('h1').kill()
    for (const replica of ['web/1', 'mail/1']) reportStatus(sim, replica, CRASH_LOOP)
    assert.deepEqual(diagnoseLater(sim), [
      'critical host-lost: h1 is lost, so shop/db is down and shop/web is in a crash loop',
      'critical crash-loop: shop/mail is in a crash loop',
    ])
    assert.equal(
      diagnoseView(sim.host('h3').view!)[1]?.detail,
      'exited with code 1; “no such table”',
    )
  })

  test('points to the log of a container that has crashed, and not of one that could not start', () => {
    const sim = deploy({ mail: spec(), web: spec() })
    reportStatus(sim, 'mail/1', CRASH_LOOP)
    reportStatus(sim, 'web/1', {
      state: 'backoff',
      last_reason: 'no such file',
      reason_code: 'other',
    })
    sim.run(20_000)
    const commands = diagnoseView(sim.host('h3').view!).map(({ steps }) => steps?.[0]?.command)
    assert.deepEqual(commands.sort(), ['serfnode explain shop/web', 'serfnode logs shop/mail'])
  })

  test('does not blame a dependency that still has a replica, and lists an outage first', () => {
    const sim = deploy({ db: spec({ replicas: 2 }), web: needing('db', 'service_started') })
    for (const replica of ['db/1', 'web/1']) reportStatus(sim, replica, UNHEALTHY)
    assert.deepEqual(diagnoseLater(sim), [
      'critical service-down: shop/web is down',
      'warning service-degraded: shop/db has 1 of 2 replicas ready',
    ])
  })

  test('does not blame a lost host for a service that fits nowhere', () => {
    const sim = deploy({ web: spec(pinnedTo('h9')) })
    sim.host('h1').kill()
    assert.deepEqual(diagnoseLater(sim), [
      'critical service-down: shop/web is down',
      'warning host-lost: h1 is lost',
    ])
  })

  test('gives a replica 10 minutes to start', () => {
    const sim = deploy({ web: spec() })
    reportStatus(sim, 'web/1', { state: 'starting' })
    assert.deepEqual(diagnoseLater(sim, CLOCK + 599_000), [])
    assert.deepEqual(diagnoseLater(sim, CLOCK + 600_000), [
      'critical service-down: shop/web is down',
    ])
  })

  test('names a rollback until the next up', () => {
    const sim = deploy({ web: spec() })
    sim.up('h1', { web: spec({ image: 'bad', version: 'bbbbbbbb' }) })
    assert.deepEqual(diagnoseLater(sim), [
      'warning rolled-back: the update of shop/web was rolled back',
    ])
    sim.up('h1', { web: spec() })
    assert.deepEqual(diagnoseLater(sim), [])
  })

  test('names a failed migration until it succeeds', () => {
    const sim = deploy({ migrate: job('bad'), web: afterJob() })
    assert.match(
      diagnoseLater(sim).join('\n'),
      /^\w+ job-failed: the job shop\/migrate has failed.*$/,
    )
    sim.up('h1', { migrate: job(), web: afterJob() })
    assert.deepEqual(diagnoseLater(sim), [])
  })

  test('names failed and missed runs, and a maximum that is reached', () => {
    const jobs = (['failed', 'missed'] as const).map((type, at) => ({
      project: 'shop',
      service: `job${at}`,
      schedule: '',
      failure: { type, planned: '', reason: '' },
    }))
    const autoscalers = [
      {
        project: 'shop',
        service: 'web',
        min: 1,
        max: 4,
        metric: 'cpu',
        target: 50,
        replicas: 4,
        at_max: true,
        steps: [],
      } as const,
    ]
    assert.deepEqual(diagnosePlacement({ jobs, autoscalers }), [
      'warning job-failed: the job shop/job0 has failed',
      'warning job-missed: the job shop/job1 has missed a run',
      'warning autoscale-max: shop/web has reached its maximum of 4 replicas',
    ])
  })
})
