import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { detailOf, findVolume, lose, placementOf, printing, promoteDb } from './promoting.ts'
import { includesRows } from './row-ledger.ts'
import { simulateCustody, withData, withStandby } from './simulated-custody.ts'

/** h3 has had no time for a standby copy of its own. */
const justMoved = async (db: ServiceSpec) => {
  const sim = await simulateCustody({ db })
  sim.move('h1', 'h3')
  await sim.until(() => sim.lastMove()?.phase === 'done')
  const end = sim.inject('full disk', 'h2')
  await sim.servesOn('h3')
  await sim.run(6_000)
  return { sim, end }
}

describe('if the new host dies just after a move, promote', () => {
  const diedAfterMove = async (db = withStandby()) => {
    const { sim, end } = await justMoved(db)
    await lose(sim, 'h3')
    end()
    return sim
  }

  for (const [kind, db] of [
    ['with a standby copy', withStandby()],
    ['without one', withData(['data', 'logs'], { image: IMAGE_WITH_VOLUME })],
  ] as const)
    test(`takes the superseded volumes of a service ${kind}, and that host boots without serving`, async () => {
      const sim = await diedAfterMove(db)
      const rows = sim.rows('h1', findVolume(sim, 'h1', 'data.superseded'))
      assert.match(await promoteDb(sim), /start on h1 with the superseded data .* \d+s old/)
      await sim.servesOn('h1')
      const heal = sim.inject('partition', 'h3')
      sim.boot('h3')
      await sim.run(10_000)
      heal()
      assert.deepEqual([await sim.settle(), sim.having('superseded')], ['h1', ['h3']])
      assert.ok(includesRows(sim.rows('h1'), rows))
    })

  test('takes the outdated standby copy if the old host is dead too, and names the newer one', async () => {
    const sim = await diedAfterMove()
    await lose(sim, 'h1')
    assert.match(await promoteDb(sim), /start on h2 .*newer copy: data.superseded\S+ on h1/)
    await sim.servesOn('h2')
    for (const id of ['h1', 'h3']) sim.boot(id)
    assert.equal(await sim.settle(), 'h2')
  })

  test('refuses a set that lacks a volume, and takes an older one that is complete', async () => {
    const sim = await diedAfterMove(withStandby({}, ['data', 'logs']))
    sim.disk('h1').remove(findVolume(sim, 'h1', 'logs.superseded'))
    await sim.run(1_000)
    const partial = findVolume(sim, 'h1', 'data.superseded')
    await assert.rejects(promoteDb(sim, partial), /lacks the volume logs/)
    await promoteDb(sim)
    await sim.servesOn('h2')
  })

  test('is refused while the old host still has all the data in place', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    sim.move('h1', 'h3')
    await sim.until(() => sim.lastMove()?.phase === 'committing')
    await lose(sim, 'h3')
    await assert.rejects(promoteDb(sim), printing(/h1 still has the data.*serfnode host rm h3/))
  })
})

describe('while the host of the data is up, promote', () => {
  test('goes back to a copy only by its name, and that can be undone', async () => {
    const { sim } = await justMoved(withData())
    const rows = sim.rows('h3')
    await assert.rejects(promoteDb(sim), printing(/h3 is not lost.*--copy data.superseded/))
    assert.equal(detailOf(sim, 'promoted'), '')
    const question = await promoteDb(sim, findVolume(sim, 'h1', 'data.superseded'))
    assert.match(question, /the present data on h3 is kept/)
    assert.deepEqual([await sim.settle(), includesRows(sim.rows('h1'), rows)], ['h1', false])
    await promoteDb(sim, findVolume(sim, 'h3', 'data.superseded'))
    assert.deepEqual([await sim.settle(), includesRows(sim.rows('h3'), rows)], ['h3', true])
  })

  test('undoes an import on the same host, which has no room for a second replica', async () => {
    const sim = await simulateCustody({ db: withData(['data'], {}, { memory: 9e8 }) })
    const rows = sim.rows('h1')
    void sim.importOn('h1', 1n)
    await sim.settle()
    await promoteDb(sim, findVolume(sim, 'h1', 'data.superseded'))
    assert.ok(includesRows(sim.rows(await sim.settle()), rows))
  })

  test('takes the current standby copy, which is not renewed while the decision is being saved', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    const { id } = sim.record('h1').standbys[0]!
    const promote = () => sim.ask('h2', (each, view) => each.promote(view, { id, replace: true }))
    const decided = promote()
    await sim.until(() => sim.record('h2').promotions?.length)
    const end = sim.inject('full disk', 'h2')
    await Promise.all([decided, sim.run(25_000)])
    assert.equal(sim.record('h1').standbys[0]?.error, 'its copy is being promoted')
    assert.match(`${placementOf(sim).custody?.handovers[0]?.error}`, /no space/)
    await assert.rejects(promote(), /already being replaced/)
    end()
    sim.ledger.mayLag = true
    await sim.servesOn('h2')
    assert.deepEqual([await sim.settle(), sim.having('superseded')], ['h2', ['h1']])
  })

  test('is refused during a move', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    sim.move('h1', 'h3')
    await sim.run(1_000)
    await assert.rejects(
      promoteDb(sim, findVolume(sim, 'h2', 'data.standby')),
      printing(/move --cancel/),
    )
  })
})

test('a namesake that a move has set aside has no age, and half a standby copy is not listed', async () => {
  const sim = await simulateCustody({ db: withData() })
  for (const name of ['data', 'data.standby-20270115-020011-ab12'])
    sim.disk('h2').put(name, { rows: 0n })
  sim.move('h1', 'h2')
  await sim.settle()
  assert.deepEqual(
    placementOf(sim).custody?.copies?.map(({ to, state, taken }) => [to, state, Boolean(taken)]),
    [
      ['h1', 'superseded', true],
      ['h2', 'superseded', false],
    ],
  )
})
