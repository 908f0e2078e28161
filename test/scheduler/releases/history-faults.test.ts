import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices, scaleServices } from '../../../src/scheduler/desired-state.ts'
import { createSimulation, type Simulation } from '../simulation.ts'
import { broken, deploy, releasesOn, summarize, upWithoutHistory, version } from './fixtures.ts'

const SEEDS = 15

const split = (): Simulation => {
  const sim = createSimulation(2)
  deploy(sim, 'h1', version('a'))
  sim.partition({ side: ['h1'] })
  sim.run(12_000)
  return sim
}

const heal = (sim: Simulation): void => {
  sim.partition({ side: [] })
  sim.run(8_000)
}

describe('the history after a partition', () => {
  test('marks the releases of the side that lost, and keeps all numbers', () => {
    const sim = split()
    deploy(sim, 'h1', version('b'), version('c'))
    deploy(sim, 'h2', version('d'))
    heal(sim)
    deploy(sim, 'h1', version('e'), version('f'))
    const expected = ['1 a superseded', '2 b overruled', '2 d superseded', '3 c overruled']
    for (const host of ['h1', 'h2'])
      assert.deepEqual(summarize(sim, host), [...expected, '4 e superseded', '5 f deployed*'])
  })

  test('shows that a later scale on the other side has undone a release', () => {
    const sim = split()
    deploy(sim, 'h1', version('b'))
    sim.on('h2', (table, view) => scaleServices(table, view, 'shop', { web: 2 }))
    heal(sim)
    assert.deepEqual(summarize(sim), ['1 a deployed*', '2 b overruled'])
  })
})

describe('the history with hosts that keep none', () => {
  test('gains their releases, with host, time and outcome', () => {
    const sim = createSimulation(2)
    deploy(sim, 'h1', version('a'))
    for (const web of [version('b'), broken('c'), broken('c'), version('b'), version('a')]) {
      upWithoutHistory(sim, 'h2', web)
      sim.run(4_000)
    }
    const failures = ['3 c rolled-back', '4 c rolled-back']
    assert.deepEqual(summarize(sim), [
      '1 a superseded',
      '2 b superseded',
      ...failures,
      '5 a deployed*',
    ])
    const [{ host, time, changes } = {}] = releasesOn(sim, 'h1')
    assert.deepEqual([host, time?.slice(0, 10), changes], ['h2', '2027-01-15', ['$PASSWORD']])
  })

  test('begins after an upgrade with the two versions in the record, and replaces nothing', () => {
    const sim = createSimulation(2)
    deploy(sim, 'h1', version('a'), version('b'), version('c'))
    sim.starts.length = 0
    for (const host of sim.hosts)
      host.boot(host.table.all().filter(({ key }) => !key.startsWith('release')))
    sim.run(25_000)
    assert.deepEqual(summarize(sim, 'h2'), ['1 b superseded', '2 c deployed*'])
    assert.deepEqual([releasesOn(sim, 'h2')[0]?.time, sim.starts], [undefined, []])
  })

  test('ignores records that are not valid', () => {
    const sim = createSimulation(1)
    deploy(sim, 'h1', version('a'))
    const { table } = sim.host('h1')
    const valid = table.get('release/shop/web/1.h1')?.value as object
    table.put('release/shop/web/2.h9', { ...valid, number: 2, at: 1e99 })
    table.put('release/Shop!/web/3.h9', valid)
    table.put('release-spec/shop/web/aaaaaaaa', { spec: [] })
    sim.run(1_000)
    assert.deepEqual(summarize(sim), ['1 a deployed*'])
  })
})

test('after random edits and faults, all hosts have one bounded history that ends in what runs', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const sim = createSimulation(3, seed)
    const pick = <Item>(items: readonly Item[]): Item =>
      items[Math.floor(sim.random() * items.length)]!
    const anySpec = () =>
      pick([...[...'abcd'].map((name) => version(name)), ...[...'ef'].map(broken)])
    for (const host of sim.hosts) host.skewMs = Math.round((sim.random() - 0.5) * 60_000)
    const up = (id: string): void => sim.up(id, { web: anySpec() })
    const actions: ((id: string) => void)[] = [
      up,
      up,
      up,
      (id) => upWithoutHistory(sim, id, anySpec()),
      (id) => sim.on(id, (table, view) => deleteServices(table, view, 'shop')),
      (id) => sim.partition({ side: [id] }),
      () => sim.partition({ side: [] }),
    ]
    for (let count = 0; count < 30; count++) {
      pick(actions)(pick(sim.hosts).id)
      sim.run(200 + 4_000 * sim.random())
    }
    heal(sim)
    sim.run(8_000)
    const history = releasesOn(sim, 'h1')
    const context = `seed ${seed}: ${summarize(sim)}`
    for (const { id } of sim.hosts) assert.deepEqual(releasesOn(sim, id), history, context)
    assert.ok(history.length <= 10, context)
    const service = sim.host('h1').view!.state.services.get('shop/web')
    const standing = history.filter(
      ({ is_current, outcome }) => is_current || ['deployed', 'in-progress'].includes(outcome),
    )
    const expected = service && [service.spec.version, service.converged ? 'deployed' : 'failed']
    assert.deepEqual(
      standing.flatMap((each) => [each.version, each.outcome]),
      expected ?? [],
      context,
    )
    const indexes = () => sim.hosts.map(({ table }) => table.index())
    const settled = indexes()
    for (const host of sim.hosts) host.wakeAt = 0
    sim.run(3_000)
    assert.deepEqual(indexes(), settled, context)
  }
})
