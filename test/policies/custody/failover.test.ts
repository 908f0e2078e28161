import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { FENCE_AFTER_MS } from '../../../src/scheduler/fencing.ts'
import { KILL_MARGIN_MS } from '../../../src/scheduler/kill-deadlines.ts'
import { volumeKey } from '../../../src/scheduler/state.ts'
import { job } from '../../scheduler/job-fixtures.ts'
import { STOP_MS } from '../../scheduler/simulated-host.ts'
import { engineLabelsOf } from '../../support/host-versions.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'

describe('automatic failover', () => {
  const deploy = (hosts = 3) =>
    simulateCustody({ db: withStandby({ failover: FAILOVER }) }, { hosts })
  const assertNone = async (sim: CustodySimulation): Promise<void> => {
    await sim.run(FAILOVER.after + 30_000)
    assert.deepEqual(sim.having(), ['h1'])
  }

  for (const fault of ['power cut', 'partition'] as const)
    test(`follows a ${fault} after its delay, and the old host never serves again`, async () => {
      const sim = await deploy()
      const end = sim.inject(fault, 'h1')
      await sim.servesOn('', 10_000)
      await sim.run(FAILOVER.after - 10_000)
      await sim.servesOn('h2', 30_000)
      sim.inject('restart of the agent', 'h1')
      await sim.run(5_000)
      end()
      assert.deepEqual([await sim.settle(), sim.starts.length], ['h2', 2])
    })

  test('waits for a host below the floor, whose service may go on without its node', async () => {
    const sim = await deploy()
    Object.assign(sim.host('h1'), { engineLabels: engineLabelsOf('1.9.4'), wakeAt: 0 })
    await sim.run(2_000)
    sim.inject('power cut', 'h1')
    await assertNone(sim)
    assert.equal(sim.host('h2').view?.liveness.get('h1'), 'down')
  })

  test('is not feared by the first host that is upgraded from below the floor', async () => {
    const sim = await deploy()
    for (const id of ['h2', 'h3'])
      Object.assign(sim.host(id), { engineLabels: engineLabelsOf('1.9.4'), wakeAt: 0 })
    await sim.run(2_000)
    for (const id of ['h2', 'h3']) sim.host(id).isOn = false
    sim.host('h1').boot()
    await assertNone(sim)
    assert.deepEqual([sim.where('db'), sim.starts.length], [['h1'], 1])
  })

  test('is feared by a host that is cut off from the upgraded ones', async () => {
    const sim = await deploy(4)
    Object.assign(sim.host('h4'), { engineLabels: engineLabelsOf('1.9.4'), wakeAt: 0 })
    await sim.run(2_000)
    sim.host('h4').isOn = false
    sim.inject('partition', 'h1')
    await sim.servesOn('', 20_000)
  })

  test('does not follow reboots that are each shorter than its delay', async () => {
    const sim = await deploy()
    for (const _boot of [1, 2]) {
      const end = sim.inject('power cut', 'h1')
      await sim.run(100_000)
      end()
      assert.equal(await sim.settle(), 'h1')
    }
  })

  test('does not happen with two hosts, where the service goes on in a partition', async () => {
    const sim = await deploy(2)
    sim.inject('partition', 'h1')
    await assertNone(sim)
    assert.deepEqual(sim.where('db'), ['h1'])
  })

  test('does not happen while the host goes on without its node', async () => {
    const sim = await deploy()
    sim.host('h1').isOn = false
    sim.host('h3').unattendedPeers = ['h1']
    await assertNone(sim)
    // The copy has aged meanwhile.
    sim.host('h1').kill()
    Object.assign(sim.host('h3'), { unattendedPeers: [], wakeAt: 0 })
    await assertNone(sim)
  })

  for (const fault of ['full disk', 'power cut', 'partition'] as const)
    test(`does not use a copy that a ${fault} of its host has made too old`, async () => {
      const sim = await deploy()
      const end = sim.inject(fault, 'h2')
      await sim.run(2 * FAILOVER.max_loss)
      sim.host('h1').kill()
      end()
      await assertNone(sim)
    })

  for (const fate of ['stays up', 'boots alone', 'boots after the partition'])
    test(`prevails over a move that has ended in a minority, whose new host ${fate}`, async () => {
      const sim = await deploy(5)
      sim.move('h1', 'h3')
      sim.partition({ side: ['h1', 'h3'] })
      await sim.until(() => sim.having().includes('h3'))
      sim.host('h1').kill()
      sim.inject('power cut', 'h3')()
      await sim.until(() => sim.host('h3').view?.state.volumes.has(volumeKey('h3', 'data')))
      await sim.run(5_000)
      if (fate !== 'stays up') sim.host('h3').kill()
      await sim.servesOn('h2', 150_000)
      if (fate === 'boots alone') sim.boot('h3')
      await sim.run(25_000)
      sim.partition({ side: [] })
      for (const { id, isOn } of sim.hosts) if (!isOn) sim.boot(id)
      const starts = sim.starts.length
      assert.deepEqual([await sim.settle(), sim.starts.slice(starts)], ['h2', []])
    })

  test('rules out a move within a minority', async () => {
    const sim = await deploy(5)
    sim.partition({ side: ['h1', 'h3'] })
    await sim.run(12_000)
    assert.throws(() => sim.move('h1', 'h3'), /h2 may have newer data/)
  })
})

// The simulation fails if two hosts serve the volume at once.
describe('a service with failover that takes an hour to stop', () => {
  const HOUR_MS = 3_600_000
  const failingOver = (after: number) => ({ db: withStandby({ failover: { ...FAILOVER, after } }) })
  const deploy = async (after: number) => {
    const sim = await simulateCustody(failingOver(after))
    await sim.run(FENCE_AFTER_MS)
    sim.host('h1').stopMs = HOUR_MS
    return sim
  }

  for (const after of [FENCE_AFTER_MS, FAILOVER.after])
    test(`gets all of ${after / 1000} s but the margin, and has ended before its copy serves`, async () => {
      const sim = await deploy(after)
      sim.inject('partition', 'h1')
      await sim.until(() => sim.host('h1').containers.get('shop/db/1')?.exitsAt)
      const signalledAt = sim.time.now
      await sim.servesOn('', after)
      const endedAt = sim.time.now
      assert.equal(endedAt - signalledAt, after - KILL_MARGIN_MS + STOP_MS)
      await sim.servesOn('h2', 30_000)
      // The simulated hosts notice the partition up to 2 s apart.
      assert.ok(sim.time.now - endedAt >= KILL_MARGIN_MS - 2_000)
    })

  for (const seconds of [12, 20, 24, 36, 38, 40, 44])
    test(`never serves beside its copy if a partition of ${seconds} s comes twice`, async () => {
      const sim = await deploy(FENCE_AFTER_MS)
      for (const _partition of [1, 2]) {
        const end = sim.inject('partition', 'h1')
        await sim.run(seconds * 1_000)
        end()
        await sim.run(5_000)
      }
      await sim.until(() => sim.where('db').length === 1)
    })

  test('ends in time if its agent restarts shortly before the deadline', async () => {
    const sim = await deploy(FENCE_AFTER_MS)
    sim.inject('partition', 'h1')
    await sim.run(21_000)
    sim.inject('restart of the agent', 'h1')
    await sim.servesOn('', 5_000)
    await sim.servesOn('h2')
  })

  for (const [change, side, before, after] of [
    ['the minority lengthens', 'h1', FENCE_AFTER_MS, FAILOVER.after],
    ['the majority shortens', 'h2', FAILOVER.after, FENCE_AFTER_MS],
  ] as const)
    test(`ends in time if ${change} the delay during the partition`, async () => {
      const sim = await deploy(before)
      sim.inject('partition', 'h1')
      sim.up(side, failingOver(after))
      await sim.servesOn('h2', before + 30_000)
    })

  test('gets a longer delay once the host of the copy has heard of it', async () => {
    const sim = await deploy(FENCE_AFTER_MS)
    sim.up('h1', failingOver(FAILOVER.after))
    await sim.run(5_000)
    sim.inject('partition', 'h1')
    await sim.run(FAILOVER.after - KILL_MARGIN_MS)
    assert.deepEqual(sim.where('db'), ['h1'])
    await sim.servesOn('h2')
  })

  test('is not killed if a user accepts the risk', async () => {
    const sim = await deploy(FAILOVER.after)
    sim.inject('partition', 'h1')
    await sim.until(() => sim.host('h1').killDeadlines.size === 1)
    await sim.run(1_000)
    await sim.ask('h1', ({ accept }, view) => accept(view, 'data'))
    await sim.until(() => sim.host('h1').killDeadlines.size === 0, 1_000)
  })

  test('ends together with a job that uses its volume', async () => {
    const sim = await deploy(FENCE_AFTER_MS)
    const backup = job('slow', { placement: withData().placement })
    sim.up('h1', { ...failingOver(FENCE_AFTER_MS), backup })
    await sim.until(() => sim.starts.includes('shop/backup/1 h1'))
    sim.inject('partition', 'h1')
    await sim.run(12_000)
    assert.deepEqual([...sim.host('h1').killDeadlines.keys()], ['shop/db/1', 'shop/backup/1'])
  })
})
