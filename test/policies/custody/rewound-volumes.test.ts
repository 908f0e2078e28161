import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { acceptRestoredVolumes } from '../../../src/scheduler/volumes/volume-edits.ts'
import { formatStuck } from '../../../src/views/text/replica-labels.ts'
import { lose, placementOf, promoteDb } from './promoting.ts'
import { includesRows } from './row-ledger.ts'
import { type CustodySimulation, simulateCustody, withStandby } from './simulated-custody.ts'

const db = withStandby()
const CHOICE =
  /data on h1 may be older than its standby copy.*serfnode promote shop\/db;.*serfnode volume accept data/

const copyName = (sim: CustodySimulation): string =>
  `data.standby-${sim.record('h1').standbys[0]?.id}`

/** Starts h1 from an earlier state of its disk, and resolves to the copy on h2 and its rows. */
const restoreSnapshot = async (
  sim: CustodySimulation,
  { hasState = true, waitMs = 60_000, isCutOff = false } = {},
) => {
  const [records, rows] = [sim.host('h1').table.all(), sim.rows('h1')]
  await sim.run(30_000)
  await lose(sim, 'h1')
  const copy = { name: copyName(sim), rows: sim.rows('h2', copyName(sim)) }
  assert.ok(!includesRows(rows, copy.rows))
  sim.disk('h1').put('data', { rows })
  sim.ledger.acknowledged.clear()
  if (isCutOff) sim.partition({ side: ['h1'] })
  sim.host('h1').boot(hasState ? records : [])
  if (isCutOff) await sim.run(60_000).then(() => sim.partition({ side: [] }))
  await sim.run(waitMs)
  return copy
}

const assertWaits = (sim: CustodySimulation): void => {
  assert.deepEqual(sim.where('db'), [])
  assert.match(`${formatStuck(placementOf(sim).replicas[0]!)}`, CHOICE)
}

describe('a service whose host comes back with a disk that is older than its standby copy', () => {
  for (const hasState of [true, false])
    test(`waits, and gets the copy by promote, ${hasState ? 'with' : 'without'} the node's state`, async () => {
      const sim = await simulateCustody({ db })
      const copy = await restoreSnapshot(sim, { hasState })
      assertWaits(sim)
      await promoteDb(sim)
      await sim.servesOn('h2')
      assert.ok(includesRows(sim.rows('h2'), copy.rows))
    })

  test('waits and keeps the copy, although it has reached no host for a minute', async () => {
    const sim = await simulateCustody({ db })
    const copy = await restoreSnapshot(sim, { isCutOff: true })
    assertWaits(sim)
    assert.equal(sim.rows('h2', copy.name), copy.rows)
  })

  test('still waits after an up and another boot', async () => {
    const sim = await simulateCustody({ db })
    await restoreSnapshot(sim)
    sim.on('h3', (table, view) => acceptRestoredVolumes(table, view, 'shop'))
    await sim.run(10_000)
    sim.inject('power cut', 'h1')()
    await sim.run(30_000)
    assertWaits(sim)
  })

  test('starts on all its older volumes once one is accepted, and keeps the copy beside new ones', async () => {
    const sim = await simulateCustody({ db: withStandby({}, ['data', 'files']) })
    const copy = await restoreSnapshot(sim)
    sim.ask('h1', (custodian, view) => custodian.accept(view, 'data'))
    await sim.servesOn('h1')
    await sim.run(60_000)
    assert.deepEqual(sim.having('standby'), ['h2', 'h2'])
    assert.equal(sim.rows('h2', copy.name), copy.rows)
  })

  test('keeps the copy also if it is accepted while the host still waits for a third one', async () => {
    const sim = await simulateCustody({ db })
    sim.host('h3').kill()
    const copy = await restoreSnapshot(sim, { waitMs: 5_000 })
    sim.ask('h1', (custodian, view) => custodian.accept(view, 'data'))
    await sim.servesOn('h1')
    await sim.run(60_000)
    assert.equal(sim.rows('h2', copy.name), copy.rows)
  })

  test('starts after up on a volume that the user has put in its place', async () => {
    const sim = await simulateCustody({ db })
    const { rows } = await restoreSnapshot(sim)
    sim.host('h1').containers.clear()
    sim.disk('h1').remove('data')
    await sim.run(2_000)
    sim.disk('h1').put('data', { rows })
    await sim.run(2_000)
    sim.on('h3', (table, view) => acceptRestoredVolumes(table, view, 'shop'))
    await sim.servesOn('h1')
  })
})

test('a power cut at any moment of a copy is not taken for an older disk', async () => {
  const sim = await simulateCustody({ db: withStandby({ every: 1_000 }) })
  for (let delayMs = 0; delayMs < 3_000; delayMs += 200) {
    await sim.run(delayMs)
    sim.inject('power cut', 'h1')()
    await sim.run(200)
    await sim.servesOn('h1')
  }
})
