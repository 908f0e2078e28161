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
import {
  copyNow,
  deleteStandbyCopies,
  rollBack,
  startContainers,
  stopContainer,
  takeDown,
} from './user-acts.ts'

const SEEDS = Number(process.env['CUSTODY_SEEDS'] ?? 2)

type Act = (sim: CustodySimulation, id: string, step: number) => unknown

const VOLUMES = ['data', 'logs']

/** Each is done on the host on which the service runs. */
const ACTS: Record<string, Act> = {
  'volume copy, or a drain': (sim, id) => copyNow(sim, id),
  'docker stop': (sim, id) => stopContainer(sim, id),
  stop: (sim, id) => stopContainer(sim, id).then(() => copyNow(sim, id)),
  'down and up': async (sim, id) => {
    const { spec } = sim.host(id).view!.state.services.get('shop/db')!
    await takeDown(sim, id)
    await copyNow(sim, id)
    sim.ledger.isStopped = false
    sim.up(id, { db: spec })
  },
  'a change of protection, and a rollback': async (sim, id, step) => {
    const db = [
      withStandby({ failover: FAILOVER }, VOLUMES),
      withStandby({}, VOLUMES),
      withData(VOLUMES),
    ][Math.floor(sim.random() ** 2 * 3)]!
    sim.up(id, { db: { ...db, version: `feedfee${step}` } })
    await sim.run(3_000)
    rollBack(sim, id)
  },
  'a deleted copy': (sim) => deleteStandbyCopies(sim),
}

const runRandomSteps = async (
  sim: CustodySimulation,
  { promotes = false, acts = false, longestMs = 30_000 },
): Promise<void> => {
  const pick = <Item>(items: readonly Item[]): Item =>
    items[Math.floor(sim.random() * items.length)]!
  const ends: (() => void)[] = []
  for (let step = 0; step < 10; step++) {
    const running = sim.hosts.filter(({ isOn }) => isOn).map(({ id }) => id)
    if (promotes && sim.random() < 0.7) for (const id of running) void sim.promote(id)
    try {
      for (const id of sim.where('db'))
        if (acts && sim.random() < 0.8) await pick(Object.values(ACTS))(sim, id, step)
        else if (sim.random() < 0.6) sim.move(id, pick(running.filter((other) => other !== id)))
    } catch (error) {
      if (!(error instanceof SchedulerError)) throw error
    }
    await sim.run(pick([0, 4_500, 6_000]) + sim.random() * pick([1_000, 4_000]))
    ends.push(sim.inject(pick(FAULTS), pick([...sim.having(), pick(sim.hosts).id])))
    await sim.run(pick([500, 12_000, longestMs]))
    while (ends.length > 0 && sim.random() < 0.7) ends.shift()!()
    startContainers(sim)
    await sim.run(100 + sim.random() * 8_000)
  }
  for (const end of ends) end()
  await sim.settle()
}

describe('under random faults', () => {
  for (const seed of seeds(SEEDS)) {
    const hosts = 2 + (seed % 3)

    test(`moves lose no row, and never let two hosts serve (seed ${seed})`, async () => {
      const db = seed % 2 ? withData(VOLUMES) : withStandby({}, VOLUMES)
      await runRandomSteps(await simulateCustody({ db }, { hosts, seed }), {})
    })

    test(`promotions delete no row, and let one host serve on each side (seed ${seed})`, async () => {
      const sim = await simulateCustody({ db: withStandby({}, VOLUMES) }, { hosts, seed })
      await runRandomSteps(sim, { promotes: true })
    })

    test(`automatic failovers delete no row, and never let two hosts serve (seed ${seed})`, async () => {
      const db = withStandby({ failover: FAILOVER }, VOLUMES)
      const sim = await simulateCustody({ db }, { hosts: hosts + 1, seed })
      await runRandomSteps(sim, { longestMs: FAILOVER.after + 8_000 })
    })

    test(`ordinary commands cost no row, and never let two hosts serve (seed ${seed})`, async () => {
      const db = withStandby({ failover: FAILOVER }, VOLUMES)
      const sim = await simulateCustody({ db }, { hosts: hosts + 1, seed })
      await runRandomSteps(sim, { acts: true, longestMs: FAILOVER.after + 8_000 })
    })
  }
})
