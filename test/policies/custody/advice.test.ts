import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { observeCluster } from '../../../src/history/observe-cluster.ts'
import { createTimeline } from '../../../src/history/timeline.ts'
import { describeError } from '../../../src/lib/errors.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import { diagnoseCluster } from '../../../src/views/diagnosis/cluster-diagnosis.ts'
import { describeStandby } from '../../../src/views/diagnosis/custody-notes.ts'
import { lose, placementOf } from './promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withStandby,
} from './simulated-custody.ts'

const PREFIX = 'serfnode -c shop'

const standbyLine = (sim: CustodySimulation): string => {
  const placement = placementOf(sim)
  return describeStandby(placement.custody!.standbys[0]!, placement, 0, PREFIX)
}

describe('advice about a standby copy names the cluster', () => {
  test('if its host has published an obstacle', async () => {
    const sim = await simulateCustody({ db: withStandby({ failover: FAILOVER }) }, { hosts: 2 })
    await sim.run(10_000)
    assert.match(standbyLine(sim), /\(loses any later writes\): serfnode -c shop promote shop\/db$/)
    assert.doesNotMatch(`${placementOf(sim).custody?.standbys[0]?.obstacle}`, /serfnode/)
  })

  test('if its host is away, and then not what that host has published', async () => {
    const sim = await simulateCustody({ db: withStandby({ failover: FAILOVER }) }, { hosts: 2 })
    await sim.run(10_000)
    await lose(sim, 'h2')
    assert.match(standbyLine(sim), /h2 is away; start h2, [^;]*: serfnode -c shop host rm h2$/)
  })
})

test('the problem of a lost host has the steps of a copy that would not take over', async () => {
  const sim = await simulateCustody({ db: withStandby() })
  sim.on('h1', (table) => updateHostSpec(table, sim.host('h1').view!, 'h2', { drained: true }))
  await sim.run(10_000)
  await lose(sim, 'h1')
  const [problem] = diagnoseCluster({
    placement: placementOf(sim),
    services: [],
    members: [],
    clock: 0,
  })
  assert.equal(problem?.kind, 'host-lost')
  assert.ok(problem.steps?.some(({ command }) => command === 'serfnode host undrain h2'))
})

test('a move to a drained host is refused with the step that ends the drain, unless it is away', async () => {
  const sim = await simulateCustody({ db: withStandby() })
  sim.on('h1', (table) => updateHostSpec(table, sim.host('h1').view!, 'h2', { drained: true }))
  await sim.run(10_000)
  assert.throws(
    () => sim.move('h1', 'h2'),
    (error) => /h2 is drained; to end that: serfnode host undrain h2$/.test(describeError(error)),
  )
  await lose(sim, 'h2')
  assert.throws(
    () => sim.move('h1', 'h2'),
    (error) => /^cannot move shop\/db: h2 is unreachable$/.test(describeError(error)),
  )
})

describe('a recent change has the steps', () => {
  const listCommands = async (sim: CustodySimulation, change: () => Promise<unknown>) => {
    const timeline = createTimeline()
    timeline.record(observeCluster(sim.host('h3').view!), 0)
    await change()
    await sim.run(10_000)
    timeline.record(observeCluster(sim.host('h3').view!), 0)
    assert.doesNotMatch(`${timeline.list().map(({ text }) => text)}`, /serfnode/)
    return timeline
      .list()
      .flatMap(({ steps = [] }) => steps.flatMap(({ command }) => command ?? []))
  }

  test('of a refusal', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    assert.deepEqual(await listCommands(sim, () => sim.promote('h2')), ['serfnode move shop/db h2'])
  })

  test('of a lost volume', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    const commands = await listCommands(sim, async () => {
      await lose(sim, 'h1')
      sim.removeHost('h1', 'h3')
    })
    assert.deepEqual(commands, ['serfnode promote shop/db', 'serfnode volume forget data'])
  })
})
