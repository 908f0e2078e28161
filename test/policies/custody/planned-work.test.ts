import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { CRASH_LOOP, reportStatus, scale } from '../simulated-policies.ts'
import { lose, promoteDb } from './promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withStandby,
} from './simulated-custody.ts'
import {
  copyNow,
  deleteStandbyCopies,
  startContainers,
  stopContainer,
  takeDown,
} from './user-acts.ts'

const HOUR = 3_600_000
const db = withStandby({ every: HOUR, failover: { ...FAILOVER, max_loss: 2 * HOUR } })

const copyOf = (sim: CustodySimulation) => sim.record('h1').standbys[0]?.copy
const hasAllRows = (sim: CustodySimulation): boolean =>
  sim.rows('h2', `data.standby-${sim.record('h1').standbys[0]?.id}`) === sim.rows('h1')

const switchOff = async (sim: CustodySimulation): Promise<void> => {
  const boot = sim.inject('power cut', 'h1')
  await sim.run(FAILOVER.after + 20_000)
  boot()
  await sim.run(5_000)
}

describe('a stopped service', () => {
  for (const [how, stop] of [
    ['stopped', stopContainer],
    ['scaled to 0', async (sim: CustodySimulation) => scale(sim, { db: 0 })],
  ] as const)
    test(`gets one last copy when it is ${how}`, async () => {
      const sim = await simulateCustody({ db })
      await stop(sim)
      await sim.until(() => copyOf(sim)?.isFinal, 5_000)
      assert.ok(hasAllRows(sim))
      const last = copyOf(sim)
      await sim.run(15_000)
      assert.deepEqual(copyOf(sim), last)
    })

  test('has no final copy any more once it is started', async () => {
    const sim = await simulateCustody({ db })
    await stopContainer(sim)
    await sim.until(() => copyOf(sim)?.isFinal, 5_000)
    startContainers(sim)
    await sim.servesOn('h1')
    assert.equal(copyOf(sim)?.isFinal, false)
  })

  for (const isCopied of [true, false])
    test(`is not promoted by itself, ${isCopied ? 'with' : 'without'} a last copy`, async () => {
      const sim = await simulateCustody({ db })
      sim.disk('h1').isFull = !isCopied
      await stopContainer(sim)
      await sim.run(6_000)
      sim.disk('h1').isFull = false
      await switchOff(sim)
      startContainers(sim)
      assert.equal(await sim.settle(), 'h1')
    })

  for (const isCopied of [true, false])
    test(`beside one that runs ${isCopied ? 'follows its failover with' : 'prevents its failover without'} a last copy`, async () => {
      const sim = await simulateCustody({ db, reader: db })
      sim.disk('h1').isFull = !isCopied
      await stopContainer(sim)
      sim.ledger.isStopped = false
      await sim.run(3_000)
      sim.host('h1').kill()
      await sim.run(FAILOVER.after + 20_000)
      assert.deepEqual(sim.where('reader'), isCopied ? ['h2'] : [])
    })

  test('is not promoted by an up while its host is off after down', async () => {
    const sim = await simulateCustody({ db })
    await takeDown(sim)
    sim.host('h1').kill()
    await sim.run(10_000)
    sim.up('h2', { db })
    await switchOff(sim)
    assert.equal(await sim.settle(), 'h1')
  })
})

describe('a copy on request', () => {
  test('has the rows from before the request, also if an earlier copy was under way', async () => {
    const sim = await simulateCustody({ db })
    void sim.ask('h1', (custodian, view) => custodian.copy(view, sim.record('h1').standbys[0]!.id))
    await sim.run(800)
    assert.equal(await copyNow(sim), undefined)
    await switchOff(sim)
    assert.equal(await sim.settle(), 'h2')
  })

  test('is the only one after down, so that none gets in the way of down -v', async () => {
    const sim = await simulateCustody({ db })
    await takeDown(sim)
    assert.ok(!hasAllRows(sim))
    assert.equal(await copyNow(sim), undefined)
    assert.ok(hasAllRows(sim))
  })

  for (const [fault, reason] of [
    ['power cut', /h2 does not answer/],
    ['full disk', /no space/],
  ] as const)
    test(`fails after a ${fault} of the other host`, async () => {
      const sim = await simulateCustody({ db })
      sim.inject(fault, 'h2')
      await sim.run(10_000)
      assert.match(`${await copyNow(sim)}`, reason)
    })

  test('of a service that keeps crashing needs force', async () => {
    const sim = await simulateCustody({ db })
    reportStatus(sim, 'db/1', CRASH_LOOP)
    await sim.run(1_000)
    assert.match(`${await copyNow(sim)}`, /shop\/db is not ready.*--force shop\/db/)
    assert.equal(await copyNow(sim, 'h1', true), undefined)
  })
})

describe('a copy that has vanished', () => {
  test('is made again at once', async () => {
    const sim = await simulateCustody({ db })
    await sim.run(10_000)
    deleteStandbyCopies(sim)
    await sim.until(() => sim.having('standby').length > 0, 3_000)
  })

  test('no longer counts, even if the next one fails', async () => {
    const sim = await simulateCustody({ db })
    sim.inject('full disk', 'h2')
    deleteStandbyCopies(sim)
    await sim.until(() => !copyOf(sim), 12_000)
  })
})

test('a stopped service stays stopped in a move from a host that once missed a promotion', async () => {
  const sim = await simulateCustody({ db: withStandby({ host: undefined }) })
  const move = async (from: string, to: string): Promise<void> => {
    sim.move(from, to)
    await sim.until(() => sim.having().includes(to))
    await sim.run(15_000)
  }
  await lose(sim, 'h1')
  await promoteDb(sim)
  await sim.run(15_000)
  const [promoted, other] = sim.where('db').includes('h2') ? ['h2', 'h3'] : ['h3', 'h2']
  await move(promoted, other)
  sim.boot('h1')
  await sim.run(30_000)
  await move(other, 'h1')
  assert.deepEqual(sim.where('db'), ['h1'])
  await stopContainer(sim)
  await move('h1', promoted)
  assert.deepEqual(sim.where('db'), [])
})

describe('the data of a service that was failing', () => {
  const DAMAGE = 1n << 9_000n
  const damage = async (status: Partial<TaskStatus>) => {
    const sim = await simulateCustody({ db })
    const observers = sim.hosts.map(({ engine }) => engine.observe)
    reportStatus(sim, 'db/1', status)
    await sim.run(1_000)
    sim.disk('h1').get('data')!.rows |= DAMAGE
    const recover = async () => {
      for (const [index, host] of sim.hosts.entries()) {
        host.engine.observe = observers[index]!
        host.wakeAt = 0
      }
      await sim.run(5_000)
    }
    return { sim, recover }
  }

  const failures: Partial<TaskStatus>[] = [
    CRASH_LOOP,
    { state: 'failed' },
    { state: 'running', health: { status: 'unhealthy', since: '2027-01-15T08:00:00Z' } },
  ]
  for (const status of failures)
    test(`does not replace the copy after down, from the state ${status.health?.status ?? status.state}`, async () => {
      const { sim } = await damage(status)
      await takeDown(sim)
      assert.match(`${await copyNow(sim)}`, /shop\/db was failing when it last ran.*once it is up/)
      assert.ok(!hasAllRows(sim))
    })

  test('replaces the copy after a stop in a crash loop only by force', async () => {
    const { sim, recover } = await damage(CRASH_LOOP)
    await stopContainer(sim)
    await recover()
    assert.match(`${await copyNow(sim)}`, /was failing when it last ran.*volume copy --force/)
    assert.ok(!hasAllRows(sim))
    assert.equal(await copyNow(sim, 'h1', true), undefined)
    assert.ok(hasAllRows(sim))
  })

  test('is copied after a stop that only looked like a failure at first', async () => {
    const { sim, recover } = await damage({ state: 'failed' })
    await stopContainer(sim)
    await recover()
    assert.ok(copyOf(sim)?.isFinal && hasAllRows(sim))
  })

  test('is copied again once the service has been ready', async () => {
    const { sim, recover } = await damage(CRASH_LOOP)
    await recover()
    await takeDown(sim)
    assert.equal(await copyNow(sim), undefined)
    assert.ok(hasAllRows(sim))
  })
})
