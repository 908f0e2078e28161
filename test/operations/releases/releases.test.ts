import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { renderReleases } from '../../../src/cli/output/release-table.ts'
import { findServiceFailure } from '../../../src/operations/project/outcome.ts'
import { planRollback } from '../../../src/operations/releases/plan-rollback.ts'
import {
  adviseAfterRollback,
  adviseOfWaiting,
  summarizeUp,
} from '../../../src/operations/releases/up-summary.ts'
import { applyProject } from '../../../src/scheduler/desired-state.ts'
import type { NewRelease } from '../../../src/scheduler/releases/new-release.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { job, serviceOn } from '../../scheduler/job-fixtures.ts'
import { broken, deploy, releasesOn, version } from '../../scheduler/releases/fixtures.ts'
import { createSimulation, type Simulation } from '../../scheduler/simulation.ts'

const finishUp = (sim: Simulation, specs: Record<string, ServiceSpec>) => {
  let released: NewRelease[] = []
  sim.on('h1', (table, view) => {
    released = applyProject(table, view, 'shop', { services: specs })
  })
  sim.run(5_000)
  return { released, specs, services: toServiceViews(sim.host('h1').view!, new Map()) }
}

/** Release 2 was made on both sides of a partition. */
const partitioned = (): Simulation => {
  const sim = createSimulation(2)
  deploy(sim, 'h1', version('a'))
  sim.partition({ side: ['h1'] })
  deploy(sim, 'h1', version('b'))
  deploy(sim, 'h2', version('c'))
  sim.partition({ side: [] })
  sim.run(8_000)
  return sim
}

describe('a finished up', () => {
  test('names the release and image of each service that it changed', () => {
    const sim = createSimulation(1)
    finishUp(sim, { web: version('a'), db: version('a') })
    const specs = { web: version('b'), db: version('a') }
    const finished = finishUp(sim, specs)
    assert.deepEqual(summarizeUp(finished), ['deployed web: release 2, image app (1)'])
    assert.deepEqual(adviseAfterRollback(finished), [])
    assert.deepEqual(summarizeUp(finishUp(sim, specs)), ['no new release'])
  })

  test('says that a release which waits leaves the old one running, and goes on later', () => {
    const sim = createSimulation(1)
    const needs = [{ service: 'db', condition: 'service_healthy' } as const]
    finishUp(sim, { web: version('a') })
    const finished = finishUp(sim, { db: broken('c'), web: version('b', { needs }) })
    assert.deepEqual(summarizeUp(finished), [
      'release 1 of db has failed',
      'release 2 of web is waiting',
    ])
    assert.match(`${adviseOfWaiting(finished)}`, /^the hosts will deploy web by themselves/)
    const failure = findServiceFailure(finished.services, new Map([['web', 'bbbbbbbb']]))
    assert.match(`${failure?.message}`, /^web is not updated yet and runs as before: cannot start/)
  })

  test('tells a rollback that has failed from an update by another command', () => {
    const sim = createSimulation(1)
    finishUp(sim, { web: version('a') })
    const finished = finishUp(sim, { web: broken('b') })
    const trouble = { version: 'aaaaaaaa', reason: 'could not get image app', lines: [] }
    const down = finished.services.map((web) => ({ ...web, state: 'failed' as const, trouble }))
    assert.deepEqual(summarizeUp({ ...finished, services: down }), [
      'release 2 of web has failed, and so has its rollback',
    ])
    const { services } = finishUp(sim, { web: version('c') })
    assert.deepEqual(summarizeUp({ ...finished, services }), [
      'release 2 of web was replaced by another command',
    ])
  })

  test('says which services were not rolled back with another, and how to do that', () => {
    const sim = createSimulation(1)
    finishUp(sim, { web: version('a'), api: version('a'), db: version('a') })
    const changed = { web: broken('b'), api: version('b'), cache: version('a'), migrate: job() }
    const finished = finishUp(sim, { ...changed, db: version('a') })
    assert.equal(summarizeUp(finished)[0], 'release 2 of web was rolled back')
    assert.deepEqual(adviseAfterRollback(finished), [
      'not rolled back: api, cache (new), migrate (a job)',
      'to roll back: serfnode rollback shop/api',
    ])
  })
})

describe('two releases with one number', () => {
  const sim = partitioned()
  const history = releasesOn(sim, 'h1')
  const target = (to?: string) => planRollback(serviceOn(sim, 'h1', 'web'), history, to).target

  test('are listed with their hosts', () => {
    const screen = { columns: undefined, paint: (_: unknown, text: string) => text }
    const lines = renderReleases(history, screen, Date.parse(history[0]?.time ?? '')).split('\n')
    assert.match(lines[1] ?? '', /^shop\/web +2@h2 +0s ago +h2 +app \(1\) +deployed +\$PASSWORD$/)
    assert.match(lines[2] ?? '', /^shop\/web +2@h1 +4s ago .* overruled .* side of a partition/)
    assert.match(lines[3] ?? '', /^shop\/web +1 .* superseded$/)
  })

  test('must be told apart for a rollback', () => {
    assert.throws(() => target('2'), /several releases 2/)
    assert.throws(() => target('7'), /web has no release 7/)
    assert.deepEqual([target('2@h1')?.version, target()?.version], ['bbbbbbbb', 'aaaaaaaa'])
  })
})

test('a rollback on a node without a history still names old secrets', () => {
  const sim = createSimulation(1)
  deploy(sim, 'h1', version('a'), version('b', { image_mark: 'new' }))
  const { target } = planRollback(serviceOn(sim, 'h1', 'web'), [], undefined)
  assert.deepEqual(target?.oldSecrets, ['$PASSWORD'])
})
