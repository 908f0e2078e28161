import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  applyProject,
  deleteServices,
  refreshServiceFiles,
  scaleServices,
} from '../../../src/scheduler/desired-state.ts'
import { restorableImages } from '../../../src/scheduler/images/retained-images.ts'
import { findRelease } from '../../../src/scheduler/releases/lineage.ts'
import { MAX_SPEC_BYTES, REMOVED_HISTORY_MS } from '../../../src/scheduler/releases/retention.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { placed } from '../../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from '../simulation.ts'
import { broken, deploy, releasesOn, storedText, summarize, version } from './fixtures.ts'

const withFile = (name: string, content: string) =>
  version(name, { files: [{ path: '/run/secrets/key', content, uid: 0, gid: 0, mode: 0o444 }] })

const rollBackTo = (sim: Simulation, number: number): void => {
  const release = releasesOn(sim, 'h1').find((each) => each.number === number)?.id ?? 'none'
  sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web', { release }))
  sim.run(4_000)
}

const running = (sim: Simulation) =>
  sim.hosts.flatMap(({ containers }) => [...containers.values()].map(({ spec }) => spec))

describe('the history of a service', () => {
  test('says on every host who changed what, and has no value of a variable', () => {
    const sim = createSimulation(2)
    deploy(sim, 'h1', version('a'))
    const services = { web: version('b', { image_mark: 'new' }) }
    sim.on('h2', (table, view) => applyProject(table, view, 'shop', { services }, { user: 'ann' }))
    assert.deepEqual(summarize(sim, 'h2'), ['1 a deployed', '2 b in-progress*'])
    sim.run(4_000)
    const [latest, first] = releasesOn(sim, 'h1')
    assert.deepEqual(
      [latest?.host, latest?.user, latest?.changes, latest?.outcome, first?.changes],
      ['h2', 'ann', ['image', '$PASSWORD'], 'deployed', undefined],
    )
    assert.deepEqual(releasesOn(sim, 'h2'), [latest, first])
    assert.doesNotMatch(JSON.stringify([latest, first]), /secret-/)
  })

  test('gains nothing from an up without changes, or from scale', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', version('a'))
    const stored = () =>
      sim
        .host('h1')
        .table.all()
        .filter(({ key }) => key.startsWith('release'))
    const before = stored()
    deploy(sim, 'h1', version('a'), version('a', { replicas: 2 }))
    sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { web: 3 }))
    sim.run(4_000)
    assert.deepEqual([stored(), summarize(sim)], [before, ['1 a deployed*']])
  })

  test('remembers why a release failed or was rolled back', () => {
    const sim = createSimulation(2)
    deploy(sim, 'h1', broken('a'), version('b'), broken('c'), version('b'))
    assert.deepEqual(summarize(sim, 'h2'), ['1 a failed', '2 b deployed*', '3 c rolled-back'])
    assert.deepEqual(
      releasesOn(sim, 'h2').map(({ reason }) => reason),
      ['exited with code 1', undefined, 'exited with code 1'],
    )
    const { state } = sim.host('h2').view!
    const numbers = ['b', 'c', 'd'].map(
      (name) => findRelease(state, 'shop/web', name.repeat(8))?.number,
    )
    assert.deepEqual(numbers, [2, 3, undefined])
  })

  test('tells a release that was replaced before it was ready', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', version('a'))
    sim.up('h1', { web: version('b') })
    deploy(sim, 'h1', broken('c'))
    assert.deepEqual(summarize(sim), ['1 a deployed*', '2 b superseded', '3 c rolled-back'])
    assert.equal(releasesOn(sim, 'h1')[1]?.reason, 'before it was ready')
  })

  test('says that no host fits a release', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', placed({ memory: 1e12 }))
    assert.deepEqual(summarize(sim), ['1 a waiting*'])
  })

  test('has the stable release as deployed for as long as the next one waits', () => {
    const sim = createSimulation(1)
    const needs = [{ service: 'db', condition: 'service_healthy' } as const]
    deploy(sim, 'h1', version('a'))
    sim.up('h1', { db: broken('c'), web: version('b', { needs }) })
    sim.run(8_000)
    assert.deepEqual(summarize(sim).slice(0, 2), ['1 a deployed', '2 b waiting*'])
    sim.up('h1', { db: version('d') })
    sim.run(8_000)
    assert.deepEqual(summarize(sim).slice(0, 2), ['1 a superseded', '2 b deployed*'])
  })

  test("has a release for each version of a job, with its last run's outcome", () => {
    const sim = createSimulation(1)
    const job = version('a', { is_job: true })
    deploy(sim, 'h1', job, job, { ...broken('b'), is_job: true })
    assert.deepEqual(summarize(sim), ['1 a superseded', '2 b failed*'])
    assert.doesNotMatch(storedText(sim), /secret-a/)
  })

  test('has ten releases at most, among them the one that runs', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', ...[...'abc'].map((name) => version(name)), ...[...'0123456789'].map(broken))
    const numbers = releasesOn(sim, 'h1').map(({ number }) => number)
    assert.deepEqual(numbers, [13, 12, 11, 10, 9, 8, 7, 6, 3, 2])
    assert.doesNotMatch(storedText(sim), /secret-[a01]/)
  })

  test('keeps only the newest of large specs', () => {
    const sim = createSimulation(1)
    const large = [...'abcde'].map((name) => withFile(name, name.repeat(MAX_SPEC_BYTES / 3.5)))
    deploy(sim, 'h1', ...large)
    const restorable = releasesOn(sim, 'h1').filter(({ restore }) => restore)
    assert.deepEqual(
      restorable.map(({ number }) => number),
      [5, 4, 3],
    )
    assert.throws(() => rollBackTo(sim, 2), /release 2 of shop\/web are no longer kept/)
  })

  test('loses its secrets with down, goes on counting, and ends after 30 days', () => {
    const sim = createSimulation(2)
    const down = (): void => {
      sim.on('h2', (table, view) => deleteServices(table, view, 'shop'))
      sim.run(4_000)
    }
    deploy(sim, 'h1', version('a'), version('b'), broken('c'))
    down()
    assert.doesNotMatch(storedText(sim), /secret-/)
    deploy(sim, 'h1', version('b'))
    const expected = ['1 a superseded', '2 b removed', '3 c rolled-back', '4 b deployed*']
    assert.deepEqual(summarize(sim), expected)
    down()
    Object.assign(sim.host('h1'), { skewMs: REMOVED_HISTORY_MS + 1_000, wakeAt: 0 })
    sim.run(2_000)
    assert.deepEqual(summarize(sim, 'h2'), [])
  })

  test('asks hosts to keep the images of the last three releases that were deployed', () => {
    const sim = createSimulation(1)
    deploy(
      sim,
      'h1',
      ...[...'abcd'].map((name) => version(name, { image_mark: name })),
      broken('e'),
    )
    const marks = restorableImages(sim.host('h1').view!.state).map(({ mark }) => mark)
    assert.deepEqual(new Set(marks), new Set('bcd'))
  })
})

describe('a rollback to a release', () => {
  test('deploys it as a new release, with the current number of replicas', () => {
    const sim = createSimulation(2)
    deploy(sim, 'h2', version('a'), version('b'), version('c', { replicas: 2 }))
    rollBackTo(sim, 1)
    assert.deepEqual(
      running(sim).map((spec) => spec.version),
      ['aaaaaaaa', 'aaaaaaaa'],
    )
    const [latest] = releasesOn(sim, 'h2')
    assert.deepEqual([latest?.number, latest?.rollback_to, latest?.outcome], [4, 1, 'deployed'])
    assert.throws(() => rollBackTo(sim, 9), /has no such release/)
  })

  test('names the secrets that would get an old value, and not those that would go', () => {
    const sim = createSimulation(1)
    const latest = { ...withFile('c', 'new'), container: { Image: 'app', Env: ['ADDED=1'] } }
    deploy(sim, 'h1', withFile('a', 'old'), withFile('b', 'new'), latest)
    assert.deepEqual(
      releasesOn(sim, 'h1').map(({ restore }) => restore?.old_secrets),
      [[], ['$PASSWORD'], ['secret key', '$PASSWORD']],
    )
  })

  test('does not bring back a secret that restart had replaced', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', withFile('a', 'leaked'))
    const contents = [{ path: '/run/secrets/key', content: 'fresh' }]
    sim.on('h1', (table, view) => refreshServiceFiles(table, view, 'shop/web', contents))
    deploy(sim, 'h1', version('b'), version('c'))
    assert.doesNotMatch(storedText(sim), /leaked/)
    rollBackTo(sim, 1)
    assert.equal(running(sim)[0]?.files[0]?.content, 'fresh')
  })
})
