import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { observeCluster } from '../../../src/history/observe-cluster.ts'
import { createTimeline } from '../../../src/history/timeline.ts'
import { toTransferId } from '../../../src/spec/service/volume-copies.ts'
import { lose } from './promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'
import { stopContainer } from './user-acts.ts'

const assertLog = (sim: CustodySimulation, id: string, expected: readonly (string | RegExp)[]) => {
  const lines = sim.logOf(id)
  const matched = expected.map((each, index) =>
    each instanceof RegExp && each.test(lines[index] ?? '') ? lines[index] : each,
  )
  assert.deepEqual(lines, matched)
}

const MOVED = [
  'a user has begun the move of data from h1 to h2',
  'the move of data from h1 to h2 is done',
  'h1 has set its data aside after the move of data from h1 to h2',
]

describe('the log of a host', () => {
  test('has each step of a move once, on every host, and not again after a boot', async () => {
    const sim = await simulateCustody({ db: withData() })
    sim.move('h1', 'h2')
    await sim.settle()
    sim.inject('power cut', 'h1')()
    await sim.run(30_000)
    for (const id of ['h1', 'h2', 'h3']) assertLog(sim, id, MOVED)
  })

  for (const [reason, interrupt] of [
    [
      'a user has cancelled it',
      (sim: CustodySimulation, id: string) => sim.ask('h1', ({ cancel }) => cancel(id)),
    ],
    ['h1 or its node has restarted', (sim: CustodySimulation) => sim.boot('h1')],
  ] as const)
    test(`says that a move is given up because ${reason}`, async () => {
      const sim = await simulateCustody({ db: withData() })
      const id = sim.move('h1', 'h2')
      await sim.until(() => sim.lastMove()?.phase === 'copying')
      interrupt(sim, id)
      await sim.run(30_000)
      assertLog(sim, 'h1', [MOVED[0]!, `the move of data from h1 to h2 is given up: ${reason}`])
    })

  test('has each refused request once, with its cause, also on another host', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    await sim.promote('h2')
    await sim.promote('h2')
    await sim.run(5_000)
    assert.throws(() => sim.move('h3', 'h2'), /cannot move shop\/db: it has no volume on h3/)
    await sim.run(30_000)
    const promotion =
      /^h2 has refused a user's request to promote its copy of data: h1 is not lost; .*: serfnode move shop\/db h2;/
    const move = /^h3 has refused a user's request to move shop\/db to h2: it has no volume on h3/
    for (const id of ['h1', 'h2']) assertLog(sim, id, [promotion, promotion, move])
  })

  test('has more refusals than the record keeps', async () => {
    const sim = await simulateCustody({ db: withData() })
    for (let count = 0; count < 12; count++) {
      assert.throws(() => sim.ask('h1', ({ cancel }) => cancel('x'.repeat(2_000))))
      await sim.run(200)
    }
    assert.equal(sim.logOf('h1').length, 12)
    assert.ok(JSON.stringify(sim.record('h1').refusals).length < 6_000)
  })

  for (const cause of ['a user', 'automatic failover'])
    test(`names ${cause} as the cause of a promotion, also on the host that returns`, async () => {
      const sim = await simulateCustody({ db: withStandby({ failover: FAILOVER }) })
      await lose(sim, 'h1')
      if (cause === 'a user') void sim.promote('h2')
      await sim.servesOn('h2', 150_000)
      sim.boot('h1')
      await sim.settle()
      for (const id of ['h1', 'h2', 'h3'])
        assertLog(sim, id, [
          new RegExp(
            `^${cause} has begun the promotion of data from h1 to h2, with the data of \\d`,
          ),
          'the promotion of data from h1 to h2 is done',
          'h1 has set its data aside after the promotion of data from h1 to h2',
        ])
    })

  test('has a refused failover once, and only when the host is lost', async () => {
    const sim = await simulateCustody({ db: withStandby({ failover: FAILOVER }) }, { hosts: 2 })
    assertLog(sim, 'h2', [])
    await lose(sim, 'h1')
    await sim.run(200_000)
    assertLog(sim, 'h2', [
      /^the automatic failover of data from h1 to h2 is refused: failover needs more than half.*: serfnode promote shop\/db$/,
    ])
  })

  test('says that a stopped service does not fail over', async () => {
    const sim = await simulateCustody({ db: withStandby({ failover: FAILOVER }) })
    await stopContainer(sim)
    await lose(sim, 'h1')
    await sim.run(200_000)
    assertLog(sim, 'h3', [/is refused: a service that was stopped does not fail over/])
  })

  test('has an import, and one whose command has gone before it submitted the archive', async () => {
    const sim = await simulateCustody({ db: withData() })
    const request = { id: toTransferId(0, 'abcd'), volumes: [{ name: 'data' }] }
    await sim.ask('h1', ({ importSet }, view) => importSet(view, request, true))
    await sim.ask('h1', ({ lease }) => lease(request.id, AbortSignal.abort()))
    await sim.run(1_000)
    void sim.importOn('h1', 1n)
    await sim.settle()
    assertLog(sim, 'h1', [
      "h1 has refused a user's request to import data: the command ended without sending a whole, valid archive",
      'a user has begun the import of data on h1',
      'the import of data on h1 is done',
    ])
  })

  test('has a conversion, its cancellation and a refused one, and no import for it', async () => {
    const source = '/srv/shop/data'
    const app = withData([], { host: { Binds: [`${source}:/data`] } }, { has_folder: true })
    const sim = await simulateCustody({ app })
    const request = {
      id: toTransferId(0, 'abcd'),
      project: 'shop',
      source,
      volume: 'files',
      key: 'files',
    }
    const convert = (changes = {}) =>
      sim.ask('h1', (custodian, view) =>
        custodian.convert(view, { ...request, ...changes }, new AbortController().signal),
      )
    await assert.rejects(convert({ source: '/srv/other', dry_run: true }))
    await sim.run(1_000)
    void convert()
    await sim.run(15_000)
    sim.ask('h1', ({ cancelConversion }, view) => cancelConversion(view, 'files'))
    await sim.run(5_000)
    const name = `the conversion of ${source} on h1 to the volume files`
    assertLog(sim, 'h1', [
      /^h1 has refused a user's request to convert \/srv\/other: no deployed service/,
      `a user has begun ${name}`,
      `${name} is done`,
      `${name} is given up: a user has cancelled the conversion`,
    ])
  })
})

test('the timeline of any host has the same lines, without those from before its start', async () => {
  const sim = await simulateCustody({ db: withData() })
  assert.throws(() => sim.move('h2', 'h3'))
  await sim.run(2_000)
  const timeline = createTimeline()
  const record = () => timeline.record(observeCluster(sim.host('h3').view!), sim.time.now)
  record()
  sim.move('h1', 'h2')
  await sim.until(() => {
    record()
    return sim.logOf('h3').includes(MOVED[2]!)
  })
  const entries = timeline.list().filter(({ about }) => about[0]?.startsWith('transfer/'))
  assert.deepEqual(
    entries.map(({ text, about }) => [text, about.slice(1)]),
    MOVED.map((text) => [text, ['service/shop/db', 'host/h2', 'host/h1']]),
  )
})
