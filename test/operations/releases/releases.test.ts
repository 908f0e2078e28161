import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { renderReleases } from '../../../src/cli/output/release-table.ts'
import { findServiceFailure } from '../../../src/operations/project/outcome.ts'
import { planRollback } from '../../../src/operations/releases/plan-rollback.ts'
import {
  adviseAfterRollback,
  adviseOfNewerData,
  adviseOfWaiting,
  summarizeUp,
} from '../../../src/operations/up/summary.ts'
import { applyProject } from '../../../src/scheduler/desired-state.ts'
import type { NewRelease } from '../../../src/scheduler/releases/new-release.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { type ServiceView, toServiceViews } from '../../../src/views/service-view.ts'
import { job, serviceOn } from '../../scheduler/job-fixtures.ts'
import { broken, deploy, releasesOn, version } from '../../scheduler/releases/fixtures.ts'
import { createSimulation, type Simulation } from '../../scheduler/simulation.ts'

const finishUp = (sim: Simulation, specs: Record<string, ServiceSpec>, ms = 5_000) => {
  let released: NewRelease[] = []
  sim.on('h1', (table, view) => {
    released = applyProject(table, view, 'shop', { services: specs })
  })
  sim.run(ms)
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

  test('names both ways on if a failed release has run on data', () => {
    const sim = createSimulation(1)
    const placement = { ...DEFAULT_PLACEMENT, has_data: true, volumes: ['shop_data'] }
    const db = (spec: ServiceSpec) => ({
      ...spec,
      in_place: true,
      placement,
      image_mark: spec.version,
    })
    const first = finishUp(sim, { db: db(version('a')), web: version('a') })
    assert.deepEqual(adviseOfNewerData(first), [])
    const finished = finishUp(sim, { db: db(broken('b')), web: broken('b') }, 10_000)
    assert.match(
      `${adviseOfNewerData(finished)}`,
      /^db is not rolled back.*to go on: .*to go back: .*serfnode rollback shop\/db$/,
    )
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

describe('what an up says while a host is away', () => {
  const placement = { ...DEFAULT_PLACEMENT, has_data: true, volumes: ['shop_data'] }
  const withData = { in_place: true, placement }
  const spread = { replicas: 3, placement: { ...DEFAULT_PLACEMENT, most_per_host: 1 } }
  const after = (service: string) => ({
    needs: [{ service, condition: 'service_completed_successfully' } as const],
  })
  const describeFailure = ({ services }: { services: ServiceView[] }): string =>
    `${findServiceFailure(services, new Map([['web', 'bbbbbbbb']]))?.message}`

  /** h3 has the data, and is cut off. */
  const withoutH3 = (specs: Record<string, ServiceSpec>) => {
    const sim = createSimulation(3)
    sim.up('h3', specs)
    sim.run(10_000)
    sim.partition({ side: ['h3'] })
    sim.run(30_000)
    const running = (name: string): string =>
      sim.hosts
        .flatMap(({ containers }) => [...containers])
        .flatMap(([key, { spec }]) => (key.startsWith(`shop/${name}/`) ? spec.version[0] : []))
        .join('')
    const heal = (): void => {
      sim.partition({ side: [] })
      sim.run(30_000)
    }
    return { sim, running, heal }
  }

  test('is that the hosts deploy a release once its data is back, unless it is undone', () => {
    for (const last of ['b', 'a']) {
      const { sim, running, heal } = withoutH3({ web: version('a', withData) })
      const finished = finishUp(sim, { web: version('b', withData) })
      assert.match(`${adviseOfWaiting(finished)}`, /^the hosts will deploy web by themselves once/)
      if (last === 'a') finishUp(sim, { web: version('a', withData) })
      assert.equal(running('web'), 'a')
      heal()
      assert.equal(running('web'), last)
    }
  })

  test('is that the replicas which have a host are updated at once', () => {
    const { sim, running, heal } = withoutH3({ web: version('a', spread) })
    const finished = finishUp(sim, { web: version('b', spread) }, 0)
    assert.match(describeFailure(finished), /^web has 2 of 3 replicas ready: no host fits/)
    assert.match(`${adviseOfWaiting(finished)}`, /^the hosts deploy web now as far as they can/)
    sim.run(10_000)
    assert.equal(running('web'), 'bba')
    heal()
    assert.equal(running('web'), 'bbb')
  })

  test('is not that a rollback has failed, when a replica only lacks its host', () => {
    const { sim, running } = withoutH3({ web: version('a', spread) })
    const finished = finishUp(sim, { web: { ...broken('b'), ...spread } })
    assert.deepEqual(summarizeUp(finished), ['release 2 of web was rolled back'])
    assert.equal(running('web'), 'aaa')
  })

  test('is that a job which found no host needs another up, and so does what waits for it', () => {
    const shop = (name: string) => ({
      migrate: job('job', { placement: { ...DEFAULT_PLACEMENT, of_home: ['device /dev/a'] } }),
      seed: job('job', { ...after('migrate'), version: name.repeat(8) }),
      web: version(name, after('seed')),
    })
    const { sim, running, heal } = withoutH3(shop('a'))
    const advice = adviseOfWaiting(finishUp(sim, shop('b')))
    assert.match(`${advice}`, /^the hosts will not deploy seed, web until .* run up again$/)
    heal()
    assert.equal(running('web'), 'a')
    finishUp(sim, shop('b'), 15_000)
    assert.equal(running('web'), 'b')
  })

  test('is that the hosts run a job which only waits for a database, and go on after it', () => {
    const shop = (name: string) => ({
      db: version('a', withData),
      migrate: job('job', { needs: [{ service: 'db', condition: 'service_healthy' }] }),
      web: version(name, after('migrate')),
    })
    const { sim, running, heal } = withoutH3(shop('a'))
    const advice = adviseOfWaiting(finishUp(sim, shop('b')))
    assert.match(`${advice}`, /^the hosts will deploy web by themselves/)
    heal()
    assert.equal(running('web'), 'b')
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
    assert.match(
      lines[2] ?? '',
      /^shop\/web +2@h1 +4s ago .* overruled .* at the same time or during a partition/,
    )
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
