// @test tier=fast long

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { job, serviceOn } from '../job-fixtures.ts'
import type { Simulation } from '../simulation.ts'
import { crash, deploy } from './fixtures.ts'

const [SEEDS, FAULTS] = [25, 14]
const REPLICAS = ['web/1', 'web/2', 'api/1', 'once/1', 'db/1']

const servicesOf = (release: number) => {
  const version = `${release}`.padStart(8, 'a')
  return {
    web: spec({ replicas: 2, version }),
    api: spec({ in_place: true, version }),
    once: placed({ is_once: true }, { in_place: true, version }),
    db: placed({ has_data: true, volumes: ['data'] }, { in_place: true }),
    migrate: job('job', { version }),
  }
}

const pick = <Item>(sim: Simulation, items: readonly Item[]): Item =>
  items[Math.floor(sim.random() * items.length)]!

const listFaults = (sim: Simulation): (() => void)[] => {
  let release = 0
  const anyHost = () => pick(sim, sim.hosts)
  return [
    () => anyHost().engine.hang(),
    () => sim.hosts.find(({ engine }) => engine.isHung())?.engine.resume(),
    () => Object.assign(anyHost().engine, { isFull: true }),
    () => Object.assign(anyHost().engine, { isFull: false }),
    () => {
      const host = anyHost()
      for (const replica of REPLICAS) crash(host, replica)
    },
    () => sim.up(anyHost().id, servicesOf(++release)),
  ]
}

describe('simulated hosts whose engines hang and whose disks run full', () => {
  test('run nothing twice that must not, leave data where it is, and heal by themselves', () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const sim = deploy(servicesOf(0), 2 + (seed % 3), seed)
      const checkOnce = (): void => {
        if (sim.where('once').length > 1) assert.fail(`seed ${seed}: once runs twice`)
      }
      const faults = listFaults(sim)
      for (let count = 0; count < FAULTS; count++) {
        pick(sim, faults)()
        sim.run(25_000 * sim.random(), checkOnce)
      }
      for (const { engine } of sim.hosts) Object.assign(engine, { isFull: false }).resume()
      sim.run(15_000, checkOnce)

      const runs = sim.startedVersions.filter((start) => start.startsWith('shop/migrate/'))
      const states = ['web', 'api', 'once', 'db'].map((name) => serviceOn(sim, 'h1', name).state)
      assert.deepEqual(
        {
          copies: REPLICAS.map((replica) => sim.where(replica).length),
          states,
          repeatedRuns: runs.length - new Set(runs).size,
          dataMoves: sim.starts.filter((start) => /db\/1 h[^1]/.test(start)),
          seed,
        },
        {
          copies: [1, 1, 1, 1, 1],
          states: Array(4).fill('ready'),
          repeatedRuns: 0,
          dataMoves: [],
          seed,
        },
      )
      const indexes = () => sim.hosts.map(({ table }) => table.index())
      const settled = indexes()
      sim.run(5_000)
      assert.deepEqual(indexes(), settled, `seed ${seed}`)
    }
  })
})
