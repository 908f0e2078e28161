import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import { forgetVolumes } from '../../../src/scheduler/volumes/volume-edits.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { drain, pinnedTo } from '../simulated-policies.ts'
import {
  type CustodySimulation,
  FAULTS,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'
import { takeDown } from './user-acts.ts'

const db = withData()

const afterDown = async (services: Record<string, ServiceSpec> = { db }) => {
  const sim = await simulateCustody(services)
  await takeDown(sim)
  return sim
}

const upAgain = (sim: CustodySimulation, services: Record<string, ServiceSpec> = { db }): void => {
  sim.ledger.isStopped = false
  sim.up('h1', services)
}

const untilMoved = (sim: CustodySimulation) => sim.until(() => sim.having('superseded').length > 0)

describe('the volumes of a project that is down', () => {
  for (const [kind, service] of [
    ['a plain', db],
    ['a protected', withStandby()],
  ] as const)
    test(`move together, and up finds ${kind} one after the removal of the old host`, async () => {
      const services = { db: service, web: withData(['uploads']) }
      const sim = await afterDown(services)
      const rows = sim.rows('h1')
      drain(sim, 'h2')
      await sim.run(1_000)
      sim.move('h1', undefined, 'web')
      await untilMoved(sim)
      await sim.run(5_000)
      sim.host('h1').kill()
      await sim.run(60_000)
      sim.removeHost('h1', 'h2')
      await sim.run(2_000)
      sim.up('h2', services)
      await sim.servesOn('h3')
      assert.deepEqual([sim.where('web'), sim.rows('h3') & rows], [['h3'], rows])
    })

  test('include the anonymous ones, which up mounts again', async () => {
    const services = { db: withData(['data'], { image: IMAGE_WITH_VOLUME }) }
    const sim = await afterDown(services)
    sim.move('h1', 'h2')
    await untilMoved(sim)
    await sim.run(5_000)
    upAgain(sim, services)
    await sim.servesOn('h2')
    const mounts = sim.host('h2').containers.get('shop/db/1')?.mounts ?? []
    const [mounted, moved] = [mounts, sim.lastMove()!.volumes].map((volumes) =>
      volumes.map(({ name }) => name).sort(),
    )
    assert.deepEqual([mounted, moved?.length], [moved, 2])
  })

  for (const phase of ['checking', 'copying', 'stopping', 'committing', 'done'])
    test(`lose no row to an up while their move is ${phase}`, async () => {
      const sim = await afterDown()
      sim.move('h1', 'h2')
      await sim.until(() => sim.lastMove()?.phase === phase)
      upAgain(sim)
      assert.equal(await sim.settle(), 'h2')
    })

  for (const fault of FAULTS)
    test(`lose no row to a ${fault} during their move`, async () => {
      const sim = await afterDown()
      sim.move('h1', 'h2')
      await sim.until(() => sim.lastMove()?.phase === 'stopping')
      const end = sim.inject(fault, 'h1')
      await sim.run(12_000)
      end()
      await sim.run(5_000)
      upAgain(sim)
      await sim.settle()
    })

  test('can be moved on if the file rules out their new host', async () => {
    const sim = await afterDown()
    sim.move('h1', 'h2')
    await untilMoved(sim)
    upAgain(sim, {
      db: withData(['data'], {}, { constraints: pinnedTo('h3').placement.constraints }),
    })
    await sim.run(5_000)
    assert.deepEqual(sim.where('db'), [])
    sim.move('h2')
    assert.equal(await sim.settle(), 'h3')
  })

  test('stay if a service had a folder beside them', async () => {
    const sim = await afterDown({ db: withData(['data'], {}, { has_folder: true }) })
    assert.throws(
      () => sim.move('h1'),
      /cannot move data: shop\/db has written to a mounted folder/,
    )
  })

  test('stay if another host has its own volume of that name', async () => {
    const sim = await simulateCustody({ db })
    // The ledger knows no volume that several hosts may serve.
    sim.ledger.tick = () => {}
    sim.up('h1', { agent: withData(['logs'], {}, { is_global: true }) })
    await sim.run(10_000)
    await takeDown(sim)
    assert.throws(() => sim.move('h1', 'h2', 'agent'), /h2 has a volume logs of its own/)
    sim.move('h1', 'h2')
    assert.deepEqual(
      sim.lastMove()?.volumes.map(({ name }) => name),
      ['data'],
    )
  })

  test('go to no host that is drained', async () => {
    const sim = await afterDown()
    drain(sim, 'h2')
    drain(sim, 'h3')
    await sim.run(2_000)
    assert.throws(() => sim.move('h1'), /h2 is drained, h3 is drained/)
  })
})

describe('the volume of a renamed service', () => {
  test('moves by the name in its record', async () => {
    const sim = await afterDown({ old: db })
    upAgain(sim)
    await sim.servesOn('h1')
    sim.move('h1', 'h2', 'old')
    assert.equal(await sim.settle(), 'h2')
  })
})

describe('data that a promotion has replaced', () => {
  test('is not served after down -v and up, when its host returns', async () => {
    const services = { db: withStandby() }
    const sim = await simulateCustody(services)
    const boot = sim.inject('power cut', 'h1')
    await sim.run(30_000)
    void sim.promote('h2')
    await sim.servesOn('h2')
    await takeDown(sim, 'h2')
    const deleted = sim.rows('h2')
    // The ledger knows no deletion.
    sim.ledger.tick = () => {}
    sim.on('h2', (table, view) => forgetVolumes(table, view, () => true))
    for (const { id, data } of sim.hosts.slice(1))
      for (const name of data) sim.disk(id).remove(name)
    await sim.run(3_000)
    sim.up('h2', services)
    await sim.run(10_000)
    boot()
    await sim.until(() => sim.where('db').length > 0)
    assert.equal(sim.rows(sim.where('db')[0]!) & deleted, 0n)
    await sim.until(() => `${sim.having('superseded')}` === 'h1')
  })
})

describe('the volume of a service that is down', () => {
  test('follows the rest of its project, with which it may share another', async () => {
    const services = { db: withData(['data', 'uploads']), web: withData(['uploads']) }
    const sim = await simulateCustody(services)
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop', ['db']))
    await sim.run(3_000)
    sim.ledger.isStopped = true
    sim.move('h1', 'h3', 'web')
    await sim.until(() => sim.having('superseded', 'uploads').length > 0)
    await sim.run(3_000)
    sim.move('h1')
    await untilMoved(sim)
    upAgain(sim, services)
    assert.equal(await sim.settle(), 'h3')
  })
})
