// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

const [SEEDS, FAULTS] = [100, 20]
const FREE = ['web/1', 'web/2', 'web/3', 'api/1']
/** Finding the death, holding, settling, starting; and once more for a claim that has lost. */
const TAKEOVER_MS = 13_000
const HEALED_MS = 3_000

const begin = (seed: number): Simulation => {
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

const all = (sim: Simulation) => [...FREE, 'db/1'].map((key) => `${key} ${sim.where(key)}`)
const pick = (sim: Simulation) => sim.hosts[Math.floor(sim.random() * sim.hosts.length)]!
const someSide = (sim: Simulation): string[] =>
  [...new Set([pick(sim).id, pick(sim).id])].slice(0, sim.hosts.length - 1)

const eachSeed = (story: (sim: Simulation, seed: string) => void): void => {
  for (let seed = 1; seed <= SEEDS; seed++) story(begin(seed), `seed ${seed}`)
}

describe('simulated hosts with wrong clocks, and messages that are lost or late', () => {
  test('take over the share of a dead host in time, no more than that, and give nothing back', () => {
    eachSeed((sim, seed) => {
      const dead = pick(sim)
      const share = FREE.filter((key) => sim.where(key).includes(dead.id))
      sim.starts.length = 0
      dead.kill()
      sim.run(TAKEOVER_MS)
      for (const key of FREE) assert.equal(sim.where(key).length, 1, `${seed}: ${all(sim)}`)
      const moved = new Set(sim.starts.splice(0).map((one) => one.replace(/^shop\/| .*/g, '')))
      assert.deepEqual(moved, new Set(share), seed)
      dead.boot()
      sim.run(5_000)
      assert.deepEqual(sim.starts, dead.id === 'h1' ? ['shop/db/1 h1'] : [], seed)
    })
  })

  test('serve on both sides of a cut, and are as before within 3 s of its healing', () => {
    eachSeed((sim, seed) => {
      const containers = () => sim.hosts.map((host) => new Map(host.containers))
      const before = containers()
      const side = someSide(sim)
      sim.cut({ side, isOneWay: sim.random() < 0.3 })
      sim.run(TAKEOVER_MS + 2_000)
      for (const key of FREE) {
        const sides = sim.where(key).map((id) => side.includes(id))
        assert.deepEqual(sides.sort(), [false, true], `${seed}: ${all(sim)}`)
      }
      sim.cut({ side: [] })
      sim.run(HEALED_MS)
      // With the times of their starts: none was interrupted.
      assert.deepEqual(containers(), before, seed)
    })
  })

  test('are as before when all were off', () => {
    eachSeed((sim, seed) => {
      const before = all(sim)
      sim.starts.length = 0
      for (const host of sim.hosts) host.kill()
      for (const host of sim.hosts) {
        host.boot()
        sim.run(3_000 * sim.random())
      }
      sim.run(5_000)
      assert.deepEqual([all(sim), sim.starts.length], [before, before.length], seed)
    })
  })

  test(`settle after ${SEEDS * FAULTS} faults on top of each other, and never start data elsewhere`, () => {
    eachSeed((sim, seed) => {
      const old = new Map(sim.hosts.map((host) => [host, host.table.all()]))
      const faults = [
        () => pick(sim).kill(),
        () => sim.hosts.find(({ isOn }) => !isOn)?.boot(),
        () => {
          const host = pick(sim)
          host.kill()
          host.boot(old.get(host))
        },
        () => sim.cut({ side: someSide(sim), isOneWay: sim.random() < 0.5 }),
        () => sim.cut({ side: [], between: someSide(sim) }),
        () => sim.cut({ side: [] }),
        () => Object.assign(pick(sim), { skewMs: Math.round((sim.random() - 0.5) * 1e9) }),
      ]
      for (let count = 0; count < FAULTS; count++) {
        faults[Math.floor(sim.random() * faults.length)]?.()
        sim.run(8_000 * sim.random())
      }
      sim.cut({ side: [] })
      for (const host of sim.hosts) if (!host.isOn) host.boot()
      sim.run(HEALED_MS)
      sim.run(TAKEOVER_MS - HEALED_MS, () => {
        if (FREE.some((key) => sim.where(key).length > 1)) assert.fail(`${seed}: ${all(sim)}`)
      })
      for (const key of [...FREE, 'db/1'])
        assert.equal(sim.where(key).length, 1, `${seed}: ${all(sim)}`)
      assert.deepEqual(
        sim.starts.filter((one) => /db\/1 h[^1]/.test(one)),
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
