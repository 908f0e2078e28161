import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { formatReason } from '../../src/lib/steps.ts'
import { describeUncheckedDependency } from '../../src/operations/project/outcome.ts'
import type { ServiceDependency, ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { deployed, job, needing, serviceOn, startsOf } from './job-fixtures.ts'
import { createSimulation } from './simulation.ts'

type Case = [ServiceDependency['condition'], Record<string, ServiceSpec>, cause: string]

const NOWHERE = placed({ constraints: [{ key: 'node.labels.a', is: true, value: 'b' }] })

const OBSTACLES: Case[] = [
  ['service_healthy', { db: spec({ image: 'bad' }) }, 'db failed; see why with: serfnode logs db'],
  ['service_started', { db: NOWHERE }, 'db has no host'],
  [
    'service_started',
    { db: needing('disk', 'service_started'), disk: NOWHERE },
    'db cannot start either',
  ],
  ['service_completed_successfully', { db: job('bad') }, 'db failed'],
  ['service_completed_successfully', { db: spec() }, 'db is always restarted'],
]

describe('a dependency that will not meet its condition', () => {
  for (const [condition, services, cause] of OBSTACLES) {
    test(`fails its dependent, unless it is optional: ${cause}`, () => {
      const optional = spec({ needs: [{ service: 'db', condition, required: false }] })
      const sim = deployed({ ...services, web: needing('db', condition), optional }, 2)
      const { state, trouble } = serviceOn(sim, 'h2', 'web')
      assert.deepEqual([state, sim.where('web')], ['failed', []])
      assert.equal(trouble?.code, 'dependency')
      // Older commands read the start of this sentence.
      assert.match(formatReason(trouble!), new RegExp(`^cannot start: dependency ${cause}`))
      const view = serviceOn(sim, 'h2', 'optional')
      assert.equal(view.state, 'ready')
      assert.match(formatReason(view.skips![0]!), new RegExp(`^${cause}`))
    })
  }

  test('is found in a cycle', () => {
    const sim = deployed(
      { a: needing('b', 'service_started'), b: needing('a', 'service_started') },
      1,
    )
    for (const name of ['a', 'b']) {
      assert.match(`${serviceOn(sim, 'h1', name).trouble?.reason}`, /dependency cycle/)
    }
  })

  test('is skipped if it is absent or has no replicas', () => {
    const needs = ['absent', 'none'].map(
      (service) => ({ service, condition: 'service_healthy' }) as const,
    )
    const sim = deployed({ none: spec({ replicas: 0 }), web: spec({ needs }) }, 1)
    const { state, skips } = serviceOn(sim, 'h1', 'web')
    assert.deepEqual(
      [state, skips?.map(({ reason }) => reason)],
      ['ready', ['absent is not deployed', 'none has no replicas']],
    )
  })
})

test('a dependent starts once its dependency is healthy', () => {
  const db = spec({ container: { Image: 'app', Healthcheck: { Test: ['CMD', 'true'] } } })
  const sim = deployed({ app: needing('db', 'service_healthy'), db }, 1)
  assert.deepEqual(sim.starts, ['shop/db/1 h1', 'shop/app/1 h1'])
  assert.equal(serviceOn(sim, 'h1', 'app').unchecked, undefined)
})

test('a dependency without a health check meets service_healthy when it is ready or has finished', () => {
  for (const [image, warning] of [
    ['app', /but db has no health check, .*; give db a healthcheck/],
    ['job', /but db has exited, .*condition: service_completed_successfully$/],
  ] as const) {
    const sim = deployed({ app: needing('db', 'service_healthy'), db: spec({ image }) }, 1)
    assert.deepEqual(sim.starts, ['shop/db/1 h1', 'shop/app/1 h1'])
    assert.deepEqual(serviceOn(sim, 'h1', 'app').unchecked, ['db'])
    assert.match(describeUncheckedDependency('app', 'db', [serviceOn(sim, 'h1', 'db')]), warning)
  }
})

test('an optional dependency is awaited while it may still succeed', () => {
  const needs = [
    { service: 'migrate', condition: 'service_completed_successfully', required: false } as const,
  ]
  const sim = deployed({ migrate: job('slow'), web: spec({ needs }) }, 1)
  assert.deepEqual([sim.where('web'), serviceOn(sim, 'h1', 'web').state], [[], 'starting'])
})

describe('depends_on while the host of the dependency is away', () => {
  const db = placed({ has_data: true, volumes: ['data'] })
  /** All of it has run on h1, which is then off. */
  const withoutDatabase = (services: Record<string, ServiceSpec>) => {
    const sim = createSimulation(2)
    sim.host('h2').kill()
    sim.run(30_000)
    sim.up('h1', { db, ...services })
    sim.run(8_000)
    sim.host('h2').boot()
    sim.run(8_000)
    sim.host('h1').kill()
    sim.run(20_000)
    return sim
  }

  test('holds a service that has finished, and that up starts again', () => {
    const seed = needing('db', 'service_healthy', { image: 'job', restart: { policy: 'no' } })
    const sim = withoutDatabase({ seed })
    sim.up('h2', { db, seed })
    sim.run(10_000)
    assert.deepEqual(startsOf(sim, 'seed'), ['h1'])
    assert.match(`${serviceOn(sim, 'h2', 'seed').trouble?.reason}`, /dependency db has no host/)
    sim.host('h1').boot()
    sim.run(10_000)
    assert.deepEqual(startsOf(sim, 'seed'), ['h1', 'h2'])
  })

  test('holds a new version, while the one that has run fails over', () => {
    const web = needing('db', 'service_healthy')
    const sim = withoutDatabase({ web })
    const running = () => serviceOn(sim, 'h2', 'web').replicas.map(({ version }) => version)
    sim.up('h2', { db, web: { ...web, version: 'bbbbbbbb' } })
    sim.run(10_000)
    assert.deepEqual([sim.where('web'), running()], [['h2'], [web.version]])
    sim.host('h1').boot()
    sim.run(10_000)
    assert.deepEqual(running(), ['bbbbbbbb'])
  })
})
