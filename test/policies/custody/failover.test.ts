import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { volumeKey } from '../../../src/scheduler/state.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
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
