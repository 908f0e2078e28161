import { describe, test } from 'node:test'
import { SchedulerError } from '../../../src/scheduler/desired-state.ts'
import { seeds } from '../simulated-policies.ts'
import {
  type CustodySimulation,
  FAILOVER,
  FAULTS,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'

const SEEDS = Number(process.env['CUSTODY_SEEDS'] ?? 2)

const runRandomSteps = async (
  sim: CustodySimulation,
  { promotes = false, longestMs = 30_000 },
): Promise<void> => {
  const pick = <Item>(items: readonly Item[]): Item =>
    items[Math.floor(sim.random() * items.length)]!
  const ends: (() => void)[] = []
  for (let step = 0; step < 10; step++) {
    const running = sim.hosts.filter(({ isOn }) => isOn).map(({ id }) => id)
    if (promotes && sim.random() < 0.7) for (const id of running) void sim.promote(id)
    try {
      for (const id of sim.where('db'))
        if (sim.random() < 0.6) sim.move(id, pick(running.filter((other) => other !== id)))
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
    }
    await sim.run(pick([0, 4_500, 6_000]) + sim.random() * pick([1_000, 4_000]))
    ends.push(sim.inject(pick(FAULTS), pick([...sim.having(), pick(sim.hosts).id])))
    await sim.run(pick([500, 12_000, longestMs]))
    while (ends.length > 0 && sim.random() < 0.7) ends.shift()!()
    await sim.run(100 + sim.random() * 8_000)
  }
  for (const end of ends) end()
  await sim.settle()
}

describe('under random faults', () => {
  const volumes = ['data', 'logs']
  for (const seed of seeds(SEEDS)) {
    const hosts = 2 + (seed % 3)

    test(`moves lose no row, and never let two hosts serve (seed ${seed})`, async () => {
      const db = seed % 2 ? withData(volumes) : withStandby({}, volumes)
      await runRandomSteps(await simulateCustody({ db }, { hosts, seed }), {})
    })

    test(`promotions delete no row, and let one host serve on each side (seed ${seed})`, async () => {
      const sim = await simulateCustody({ db: withStandby({}, volumes) }, { hosts, seed })
      await runRandomSteps(sim, { promotes: true })
    })

    test(`automatic failovers delete no row, and never let two hosts serve (seed ${seed})`, async () => {
      const db = withStandby({ failover: FAILOVER }, volumes)
      const sim = await simulateCustody({ db }, { hosts: hosts + 1, seed })
      await runRandomSteps(sim, { longestMs: FAILOVER.after + 8_000 })
    })
  }
})
