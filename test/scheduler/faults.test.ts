// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { STOP_MS } from './simulated-host.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const [SEEDS, FAULTS] = [100, 20]
const STATELESS = ['web/1', 'web/2', 'web/3', 'api/1']
/** Failure detection, grace period, settling and starting, plus a second round for a claim that lost. */
const FAILOVER_MS = 13_000
/** A duplicate gets its stop signal within 3 s. */
const HEALED_MS = 3_000 + STOP_MS

const deploy = (seed: number): Simulation => {
  const sim = createSimulation(2 + (seed % 4), seed)
  for (const host of sim.hosts) host.skewMs = Math.round((sim.random() - 0.5) * 7_200_000)
  sim.up('h1', {
    web: spec({ replicas: 3 }),
    api: spec(),
    db: placed({ has_data: true, volumes: ['data'] }),
  })
  sim.run(4_000)
  return sim
}

const placement = (sim: Simulation) =>
  [...STATELESS, 'db/1'].map((key) => `${key} ${sim.where(key)}`)
const pick = (sim: Simulation) => sim.hosts[Math.floor(sim.random() * sim.hosts.length)]!
const randomSide = (sim: Simulation): string[] =>
  [...new Set([pick(sim).id, pick(sim).id])].slice(0, sim.hosts.length - 1)

const eachSeed = (scenario: (sim: Simulation, seed: string) => void): void => {
  for (let seed = 1; seed <= SEEDS; seed++) scenario(deploy(seed), `seed ${seed}`)
}

describe('simulated hosts with skewed clocks, and lost or delayed messages', () => {
  test('take over exactly the replicas of a dead host in time, and move none back', () => {
    eachSeed((sim, seed) => {
      const dead = pick(sim)
      const lostReplicas = STATELESS.filter((key) => sim.where(key).includes(dead.id))
      sim.starts.length = 0
      dead.kill()
      sim.run(FAILOVER_MS)
      for (const key of STATELESS)
        assert.equal(sim.where(key).length, 1, `${seed}: ${placement(sim)}`)
      const moved = new Set(sim.starts.splice(0).map((start) => start.replace(/^shop\/| .*/g, '')))
      assert.deepEqual(moved, new Set(lostReplicas), seed)
      dead.boot()
      sim.run(5_000)
      assert.deepEqual(sim.starts, dead.id === 'h1' ? ['shop/db/1 h1'] : [], seed)
    })
  })

  test('serve on both sides of a partition, and stop the duplicates within 3 s of its end', () => {
    eachSeed((sim, seed) => {
      const containers = () => sim.hosts.map((host) => new Map(host.containers))
      const before = containers()
      const side = randomSide(sim)
      sim.partition({ side, isOneWay: sim.random() < 0.3 })
      sim.run(FAILOVER_MS + 2_000)
      for (const key of STATELESS) {
        const sides = sim.where(key).map((id) => side.includes(id))
        assert.deepEqual(sides.sort(), [false, true], `${seed}: ${placement(sim)}`)
      }
      sim.partition({ side: [] })
      sim.run(HEALED_MS)
      // This compares start times too, so no container was interrupted.
      assert.deepEqual(containers(), before, seed)
    })
  })

  test('restore the same placement after all hosts were off', () => {
    eachSeed((sim, seed) => {
      const before = placement(sim)
      sim.starts.length = 0
      for (const host of sim.hosts) host.kill()
      for (const host of sim.hosts) {
        host.boot()
        sim.run(3_000 * sim.random())
      }
      sim.run(5_000)
      assert.deepEqual([placement(sim), sim.starts.length], [before, before.length], seed)
    })
  })

  test(`converge after ${SEEDS * FAULTS} overlapping faults, and never start a stateful replica elsewhere`, () => {
    eachSeed((sim, seed) => {
      const oldRecords = new Map(sim.hosts.map((host) => [host, host.table.all()]))
      const faults = [
        () => pick(sim).kill(),
        () => sim.hosts.find(({ isOn }) => !isOn)?.boot(),
        () => {
          const host = pick(sim)
          host.kill()
          host.boot(oldRecords.get(host))
        },
        () => sim.partition({ side: randomSide(sim), isOneWay: sim.random() < 0.5 }),
        () => sim.partition({ side: [], between: randomSide(sim) }),
        () => sim.partition({ side: [] }),
        () => Object.assign(pick(sim), { skewMs: Math.round((sim.random() - 0.5) * 1e9) }),
      ]
      for (let count = 0; count < FAULTS; count++) {
        faults[Math.floor(sim.random() * faults.length)]?.()
        sim.run(8_000 * sim.random())
      }
      sim.partition({ side: [] })
      for (const host of sim.hosts) if (!host.isOn) host.boot()
      sim.run(HEALED_MS)
      sim.run(FAILOVER_MS - HEALED_MS, () => {
        if (STATELESS.some((key) => sim.where(key).length > 1))
          assert.fail(`${seed}: ${placement(sim)}`)
      })
      for (const key of [...STATELESS, 'db/1'])
        assert.equal(sim.where(key).length, 1, `${seed}: ${placement(sim)}`)
      assert.deepEqual(
        sim.starts.filter((start) => /db\/1 h[^1]/.test(start)),
        [],
        seed,
      )
      const indexes = () => sim.hosts.map(({ table }) => table.index())
      const settled = indexes()
      sim.run(10_000)
      assert.deepEqual(indexes(), settled, seed)
    })
  })
})
