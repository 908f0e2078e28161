import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { TableEntry } from '../../../src/cluster/store/entry.ts'
import { keepUsableEntries } from '../../../src/scheduler/records/usable-entries.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { deployed, job, startsOf } from '../job-fixtures.ts'
import { createSimulation } from '../simulation.ts'

const SEEDS = 25

const withBrokenValue = (entries: TableEntry[], isBroken: (key: string) => boolean) =>
  entries.map((entry) => (isBroken(entry.key) ? { ...entry, value: { spec: 7 } } : entry))

const serviceKeys = (entries: TableEntry[]): string[] =>
  entries.flatMap(({ key }) => (key.startsWith('service/') ? key : [])).sort()

describe('a table with invalid records', () => {
  const sim = deployed({ web: spec(), api: spec() }, 1)
  sim.up('h1', { wiki: spec() }, 'docs')
  sim.run(3_000)
  const entries = sim.host('h1').table.all()

  test('is told from an intact one, which may have records of an unknown kind', () => {
    const intact = [...entries, { key: 'future/1', epoch: 1, by: 'h9', value: 7 }]
    assert.equal(keepUsableEntries(intact, true), intact)
  })

  test('loses the whole project of a service, so that none of its replicas is removed', () => {
    const broken = withBrokenValue(entries, (key) => key === 'service/shop/web')
    assert.deepEqual(serviceKeys(keepUsableEntries(broken, true)), ['service/docs/wiki'])
  })

  test('finds that project by the claims if even the key is lost', () => {
    const rest = entries.filter(({ key }) => key !== 'service/shop/web')
    assert.deepEqual(serviceKeys(keepUsableEntries(rest, false)), ['service/docs/wiki'])
  })
})

describe('simulated hosts whose tables are damaged at random', () => {
  test('get them back, run no job again, and start no stateful replica elsewhere', () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const sim = createSimulation(2 + (seed % 3), seed)
      const db = placed({ has_data: true, volumes: ['data'] })
      sim.up('h1', { web: spec({ replicas: 2 }), db, migrate: job() })
      sim.run(8_000)
      for (let count = 0; count < 3; count++) {
        const host = sim.hosts[Math.floor(sim.random() * sim.hosts.length)]!
        const share = sim.random() * 1.5
        const broken = withBrokenValue(host.table.all(), () => sim.random() < share)
        const peer = sim.hosts.find((other) => other !== host)!
        host.kill()
        host.containers.delete('shop/migrate/1')
        host.boot([...keepUsableEntries(broken, true), ...peer.table.all()])
        sim.run(14_000)
      }
      const counts = ['web', 'db'].map((name) => sim.where(name).length)
      assert.deepEqual(
        [counts, startsOf(sim, 'migrate').length, new Set(startsOf(sim, 'db'))],
        [[2, 1], 1, new Set(['h1'])],
        `seed ${seed}`,
      )
    }
  })
})
