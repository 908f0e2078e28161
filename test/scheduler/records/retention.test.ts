import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import { putRecord } from '../../../src/scheduler/records/define-record.ts'
import { moveCodec, noticeCodec } from '../../../src/scheduler/records/kinds.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { deployed, job, startsOf } from '../job-fixtures.ts'
import type { Simulation } from '../simulation.ts'

const DAY_MS = 24 * 3_600_000

/** Lets the clocks jump, and each host run its scheduler and purge its table. */
const passDays = (sim: Simulation, days: number): void => {
  for (const host of sim.hosts) Object.assign(host, { skewMs: days * DAY_MS, wakeAt: 0 })
  sim.run(3_000)
  for (const { table } of sim.hosts) table.dropExpired()
}

const keysOn = (sim: Simulation, id: string): string[] =>
  sim
    .host(id)
    .table.all()
    .map(({ key }) => key)
    .filter((key) => /^(service|run|move|notice)\//.test(key))
    .map((key) => key.split('/', 3).join('/'))
    .sort()

describe("the scheduler's table", () => {
  test('drops a deleted project after 90 days, and does not take it back from an older host', () => {
    const sim = deployed({ web: spec(), migrate: job() })
    sim.on('h1', (table, view) => {
      putRecord(table, noticeCodec, 'twice/shop/web', { text: 'twice', at: table.now() })
      putRecord(table, moveCodec, 'shop/web/1', { claimedAt: 1, to: 'h2' })
      deleteServices(table, view, 'shop')
    })
    sim.run(5_000)
    const olderHost = sim.host('h2').table.all()
    passDays(sim, 89)
    assert.deepEqual(keysOn(sim, 'h1'), [
      'move/shop/web',
      'notice/twice/shop',
      'run/shop/migrate',
      'service/shop/migrate',
      'service/shop/web',
    ])
    assert.deepEqual(sim.host('h1').view?.state.projects, new Set(['shop']))

    passDays(sim, 91)
    assert.deepEqual(
      sim.hosts.flatMap(({ id }) => keysOn(sim, id)),
      [],
    )
    sim.host('h1').table.merge(olderHost)
    assert.deepEqual(keysOn(sim, 'h1'), ['run/shop/migrate'])
    passDays(sim, 92)
    assert.deepEqual(
      sim.hosts.flatMap(({ id }) => keysOn(sim, id)),
      [],
    )
    assert.deepEqual(sim.host('h1').view?.state.projects, new Set())
  })

  test('keeps the run log of a job for as long as the job exists', () => {
    const sim = deployed({ migrate: job() })
    for (const host of sim.hosts) host.containers.clear()
    passDays(sim, 400)
    passDays(sim, 800)
    assert.deepEqual(keysOn(sim, 'h1'), ['run/shop/migrate', 'service/shop/migrate'])
    assert.equal(startsOf(sim, 'migrate').length, 1)
  })
})
