import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { describeForgetting } from '../../../src/operations/volumes/forget-lost-volume.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { placeOneOff } from '../../../src/scheduler/place-one-off.ts'
import { forgetVolumes } from '../../../src/scheduler/volumes/volume-edits.ts'
import { formatStuck } from '../../../src/views/text/replica-labels.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { down } from '../simulated-policies.ts'
import { detailOf, lose, placementOf, printing, promoteDb } from './promoting.ts'
import {
  type CustodySimulation,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'

const db = withStandby()
const CHOICE =
  /was on a removed host; use its copy on h\d \(loses any later writes\): serfnode promote shop\/db;.*volume forget/

const remove = async (sim: CustodySimulation, id = 'h1'): Promise<void> => {
  await lose(sim, id)
  sim.removeHost(id, 'h3')
  await sim.run(10_000)
}

const assertWaits = (sim: CustodySimulation, reason = CHOICE): void => {
  assert.deepEqual(sim.where('db'), [])
  assert.match(`${formatStuck(placementOf(sim).replicas[0]!)}`, reason)
}

const recordedHosts = (sim: CustodySimulation): string[] => [
  ...new Set([...sim.host('h3').view!.state.volumes.values()].map(({ host }) => host)),
]

describe('after the host of its data is removed, a service', () => {
  test('waits until its copy is promoted, with its anonymous volume', async () => {
    const sim = await simulateCustody({ db: { ...db, image: IMAGE_WITH_VOLUME } })
    await remove(sim)
    assertWaits(sim)
    const oneOff = { serviceKey: 'shop/db', spec: db, usesLocalPath: false }
    assert.throws(() => placeOneOff(sim.host('h3').view!, oneOff), printing(CHOICE))
    await promoteDb(sim)
    await sim.servesOn('h2')
    assert.match(detailOf(sim, 'promoted'), /on no host of the cluster/)
    assert.deepEqual(recordedHosts(sim), ['h2'])
  })

  test('starts empty once the volume is forgotten, and keeps the copy', async () => {
    const sim = await simulateCustody({ db })
    const [copy = ''] = sim.host('h2').data
    await remove(sim)
    assert.deepEqual(
      placementOf(sim).volumes?.map(({ name, state }) => [name, state]),
      [['data', 'lost']],
    )
    sim.ledger.acknowledged.clear()
    sim.on('h3', (table, view) => forgetVolumes(table, view, () => true))
    await sim.until(() => sim.where('db').length > 0)
    await sim.run(10_000)
    await promoteDb(sim, copy)
    await sim.run(10_000)
    assert.deepEqual([sim.where('db'), sim.rows('h2') & 1n], [['h2'], 1n])
  })

  test('starts on an import', async () => {
    const sim = await simulateCustody({ db })
    await remove(sim)
    void sim.importOn('h3', 1n)
    await sim.servesOn('h3')
  })

  test('waits without a copy too, and starts on an import', async () => {
    const sim = await simulateCustody({ db: withData() })
    sim.host('h1').kill()
    sim.ledger.acknowledged.clear()
    await remove(sim)
    assertWaits(sim, /was on a removed host; import a backup, or accept an empty one/)
    void sim.importOn('h3', 1n)
    await sim.servesOn('h3')
  })

  test('waits if it was down at the time, as it does after that host has left', async () => {
    const sim = await simulateCustody({ db })
    const deploy = async (): Promise<void> => {
      sim.up('h3', { db })
      await sim.run(10_000)
    }
    down(sim)
    await sim.run(5_000)
    sim.on('h1', (table, view) => updateHostSpec(table, view, 'h1', { leaving: true }))
    await sim.run(2_000)
    await lose(sim, 'h1')
    await deploy()
    assertWaits(
      sim,
      /h1, which has left; use its copy on h2 \(loses any later writes\): serfnode promote shop\/db/,
    )
    down(sim, 'h3')
    await remove(sim)
    await deploy()
    assertWaits(sim)
    await promoteDb(sim)
    await sim.servesOn('h2')
  })

  test('waits for a former host, and does not start empty when that returns', async () => {
    const sim = await simulateCustody({ db })
    sim.inject('full disk', 'h3')
    await lose(sim, 'h1')
    await promoteDb(sim)
    await sim.servesOn('h2')
    await remove(sim, 'h2')
    sim.boot('h1')
    await sim.run(30_000)
    assertWaits(sim)
    await promoteDb(sim)
    await sim.servesOn('h1')
  })

  test('goes on if its copy was promoted before', async () => {
    const sim = await simulateCustody({ db })
    await lose(sim, 'h1')
    await promoteDb(sim)
    await remove(sim)
    assert.deepEqual([sim.where('db'), recordedHosts(sim)], [['h2'], ['h2']])
  })
})

describe('if the machine has joined again with a new id and a volume of that name, a service', () => {
  const OLD_ROWS = 1n
  const rejoin = async (spec: typeof db): Promise<CustodySimulation> => {
    const sim = await simulateCustody({ db: spec })
    Object.assign(sim.host('h1'), { name: 'h3', wakeAt: 0 })
    await sim.run(30_000)
    sim.disk('h3').put('data', { rows: OLD_ROWS })
    await lose(sim, 'h1')
    return sim
  }

  test('waits for the choice of its copy, since that volume may be from an old snapshot', async () => {
    const sim = await rejoin(db)
    assertWaits(
      sim,
      /joined again as a new host; use its copy on h2 \(loses any later writes\): serfnode promote shop\/db; or /,
    )
    await remove(sim)
    assertWaits(
      sim,
      /serfnode promote shop\/db;.*accept the one on h3 \(loses.*\): serfnode volume forget/,
    )
    await promoteDb(sim)
    await sim.servesOn('h2')
  })

  test('waits although the stopped container of its former life has that volume mounted', async () => {
    const sim = await rejoin(db)
    await remove(sim)
    const leftover = sim.host('h1').containers.get('shop/db/1')!
    sim.host('h3').containers.set('shop/db/1', { ...leftover })
    sim.host('h3').wakeAt = 0
    await sim.run(20_000)
    assertWaits(sim)
  })

  test('starts on that volume once the user has accepted it', async () => {
    const sim = await rejoin(db)
    await remove(sim)
    const placement = placementOf(sim)
    assert.match(
      describeForgetting('data', placement.volumes ?? [], placement, 'serfnode -c shop'),
      /shop\/db will start with the volume on h3 in place of data.*serfnode -c shop promote shop\/db/,
    )
    sim.ledger.acknowledged.clear()
    sim.on('h3', (table, view) => forgetVolumes(table, view, () => true))
    await sim.servesOn('h3')
    assert.equal(sim.rows('h3') & OLD_ROWS, OLD_ROWS)
  })

  test('does not start on that volume by itself if it has no copy', async () => {
    const sim = await rejoin(withData())
    sim.ledger.acknowledged.clear()
    await remove(sim)
    assertWaits(sim, /accept the one on/)
  })
})
