import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { joining } from '../../runtime/replicas/joining.ts'
import { job } from '../../scheduler/job-fixtures.ts'
import { IMAGE_WITH_VOLUME } from '../../scheduler/simulated-mounts.ts'
import { down, pinnedTo } from '../simulated-policies.ts'
import { type CustodySimulation, FAULTS, simulateCustody, withData } from './simulated-custody.ts'

const db = withData()

const moved = async (services: Record<string, ServiceSpec> = { db }) => {
  const sim = await simulateCustody(services)
  sim.move('h1', 'h2')
  assert.equal(await sim.settle(), 'h2')
  return sim
}

const movingUntil = async (phase: string) => {
  const sim = await simulateCustody({ db })
  sim.move('h1', 'h2')
  await sim.until(() =>
    phase === 'installed' ? sim.having().includes('h2') : sim.lastMove()?.phase === phase,
  )
  return sim
}

const cancel = (sim: CustodySimulation) =>
  sim.ask('h1', (custodian) => custodian.cancel(sim.lastMove()!.id))

const startsOf = ({ starts }: CustodySimulation, name: string) =>
  starts.filter((start) => start.startsWith(`shop/${name}/`))

describe('a move', () => {
  test('keeps the old volume, and leaves other services running', async () => {
    const sim = await moved({ db, web: spec() })
    assert.deepEqual([sim.having('superseded'), startsOf(sim, 'web').length], [['h1'], 1])
  })

  test('is dated by the stop, since the old volume has all rows until then', async () => {
    const sim = await movingUntil('copying')
    const copyingAt = sim.host('h1').table.now()
    await sim.settle()
    assert.ok(sim.host('h3').view!.state.custody.handovers[0]!.at > copyingAt)
  })

  test('can be followed at once by a move back', async () => {
    const sim = await movingUntil('done')
    await sim.servesOn('h2')
    sim.move('h2', 'h1')
    assert.equal(await sim.settle(), 'h1')
    assert.deepEqual(sim.having('superseded'), ['h1', 'h2'])
  })

  for (const phase of ['checking', 'copying', 'stopping', 'committing', 'done', 'installed'])
    for (const fault of FAULTS)
      for (const id of ['h1', 'h2'])
        test(`ends with one complete copy after a ${fault} on ${id} when it is ${phase}`, async () => {
          const sim = await movingUntil(phase)
          await sim.run(200)
          const end = sim.inject(fault, id)
          await sim.run(12_000)
          end()
          const host = await sim.settle()
          if (phase === 'done' || phase === 'installed') assert.equal(host, 'h2')
          assert.deepEqual(sim.having('incoming'), [])
        })

  for (const phase of ['copying', 'stopping', 'committing', 'done'])
    test(`starts nothing on an old host that loses power when it is ${phase} and boots alone`, async () => {
      const sim = await movingUntil(phase)
      await sim.run(400)
      sim.inject('power cut', 'h1')()
      const heal = sim.inject('partition', 'h1')
      await sim.run(30_000)
      assert.ok(!sim.where('db').includes('h1'))
      heal()
      await sim.settle()
      assert.deepEqual(sim.having('incoming'), [])
    })

  for (const phase of ['checking', 'copying', 'stopping'])
    test(`is undone if it is cancelled when it is ${phase}`, async () => {
      const sim = await movingUntil(phase)
      cancel(sim)
      assert.deepEqual([await sim.settle(), sim.having('incoming')], ['h1', []])
      assert.match(sim.lastMove()!.error!, /cancelled/)
    })

  for (const phase of ['committing', 'done'])
    test(`loses nothing if only a third host has heard that it is ${phase} before a power cut`, async () => {
      const sim = await movingUntil('committing')
      sim.partition({ side: ['h1'] })
      await sim.until(() => sim.lastMove()?.phase === phase)
      sim.host('h3').table.merge(sim.host('h1').table.all())
      const heal = sim.inject('partition', 'h3')
      sim.inject('power cut', 'h1')()
      await sim.run(30_000)
      heal()
      await sim.settle()
    })

  test('refuses to be cancelled after its last pass', async () => {
    const sim = await movingUntil('committing')
    await sim.run(100)
    assert.throws(() => cancel(sim), /can only be finished/)
  })

  test('takes along the services that share a volume, with their anonymous volumes', async () => {
    const sim = await moved({
      db,
      app: withData(['data', 'files'], { image: IMAGE_WITH_VOLUME, replicas: 2 }),
      cdn: withData(['files']),
    })
    assert.deepEqual([...sim.where('app'), ...sim.where('cdn')], ['h2', 'h2', 'h2'])
  })

  test('takes a service with only an anonymous volume there and back', async () => {
    const sim = await simulateCustody({ db: withData([], { image: IMAGE_WITH_VOLUME }) })
    const [home = ''] = sim.where('db')
    const other = home === 'h2' ? 'h1' : 'h2'
    sim.move(home, other)
    await sim.servesOn(other)
    sim.move(other, home)
    await sim.servesOn(home)
  })

  test('takes along a service that shares a namespace', async () => {
    assert.deepEqual((await moved({ db, sidecar: joining('db') })).where('sidecar'), ['h2'])
  })

  test('leaves replicas stopped or finished, and a later start is on the new host', async () => {
    const sim = await simulateCustody({
      db,
      tool: db,
      seed: withData(['data'], { image: 'job' }),
      migrate: job('job', { placement: db.placement }),
    })
    const tool = sim.host('h1').containers.get('shop/tool/1')!
    tool.isStopped = true
    const before = sim.starts.length
    sim.move('h1', 'h2')
    await sim.settle()
    assert.deepEqual(sim.starts.slice(before), ['shop/db/1 h2'])
    Object.assign(tool, { isStopped: false, upAt: undefined })
    sim.host('h1').wakeAt = 0
    await sim.until(() => `${sim.where('tool')}` === 'h2')
  })

  test('lets the service run until a job on its volume has ended', async () => {
    const sim = await simulateCustody({ db, dump: job('slow', { placement: db.placement }) })
    sim.move('h1', 'h2')
    await sim.run(30_000)
    assert.deepEqual(sim.where('db'), ['h1'])
    assert.deepEqual([await sim.settle(), startsOf(sim, 'dump').length], ['h2', 1])
  })

  for (const phase of ['stopping', 'committing', 'installed'])
    test(`loses nothing to down when it is ${phase}, and a later up`, async () => {
      const sim = await movingUntil(phase)
      down(sim)
      await sim.run(10_000)
      sim.up('h3', { db })
      await sim.settle()
    })

  test('gives the service back if the new host is removed before it has taken over', async () => {
    const sim = await movingUntil('committing')
    sim.host('h2').kill()
    await sim.run(15_000)
    assert.deepEqual(sim.where('db'), [])
    sim.removeHost('h2', 'h3')
    await sim.servesOn('h1')
    sim.move('h1', 'h3')
    await sim.servesOn('h3')
  })

  test('is finished if the old host is removed after the handover', async () => {
    const sim = await movingUntil('installed')
    sim.host('h1').kill()
    await sim.run(15_000)
    sim.removeHost('h1', 'h3')
    await sim.run(5_000)
    assert.deepEqual(sim.where('db'), ['h2'])
  })
})

describe('after a move', () => {
  test('down and up find the data on the new host', async () => {
    const sim = await moved()
    down(sim)
    await sim.run(5_000)
    sim.up('h1', { db })
    assert.equal(await sim.settle(), 'h2')
  })

  test('down -v and up start with an empty volume, which can move again', async () => {
    const sim = await moved()
    const old = sim.rows('h2')
    down(sim)
    await sim.run(5_000)
    sim.disk('h2').remove('data')
    sim.ledger.acknowledged.clear()
    await sim.run(2_000)
    sim.up('h1', { db })
    const host = await sim.settle()
    assert.equal(sim.rows(host) & old, 0n)
    sim.move(host, 'h3')
    assert.equal(await sim.settle(), 'h3')
  })
})

describe('a move is refused', () => {
  for (const [what, service, facts, reason] of [
    ['to another processor type', db, { arch: 'arm64' }, /h2 is an arm64 machine/],
    [
      'against a constraint',
      withData(['data'], {}, { constraints: pinnedTo('h1').placement.constraints }),
      {},
      /h2 .*node.hostname/,
    ],
    ['with a mounted folder', withData(['data'], {}, { has_folder: true }), {}, /mounted folder/],
    ['without a volume', spec(), {}, /has no volume/],
  ] as const)
    test(what, async () => {
      const sim = await simulateCustody({ db: service })
      Object.assign(sim.host('h2'), facts, { wakeAt: 0 })
      await sim.run(1_000)
      assert.throws(() => sim.move('h1', 'h2'), reason)
    })

  test('while another is under way', async () => {
    const sim = await movingUntil('copying')
    assert.throws(() => sim.move('h1', 'h3'), /already moving to h2/)
  })
})
