import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toProblem } from '../../../src/api/server/problem.ts'
import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { detailOf, lose, placementOf, printing, promoteDb } from './promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withStandby,
} from './simulated-custody.ts'
import { stopContainer } from './user-acts.ts'

const withFailover = withStandby({ failover: FAILOVER })

const placed = (db: ServiceSpec, changes: Partial<ServiceSpec['placement']>): ServiceSpec => ({
  ...db,
  placement: { ...db.placement, ...changes },
})

const warning = (sim: CustodySimulation): string => detailOf(sim, 'takeover-blocked')

const assertRefused = async (sim: CustodySimulation, reason: RegExp): Promise<void> => {
  await assert.rejects(promoteDb(sim), printing(reason))
  assert.deepEqual([placementOf(sim).custody?.handovers, sim.having()], [[], ['h1']])
}

/** Each puts an obstacle on h2, and returns the way out. */
const OBSTACLES: [string, RegExp, (sim: CustodySimulation) => () => void][] = [
  [
    'is drained',
    /h2 is drained.*serfnode host undrain h2/,
    (sim) => {
      const drain = (drained: boolean) =>
        sim.on('h2', (table, view) => updateHostSpec(table, view, 'h2', { drained }))
      drain(true)
      return () => drain(false)
    },
  ],
  [
    'lacks memory',
    /h2 has too little unreserved memory/,
    (sim) => {
      Object.assign(sim.host('h2'), { memory: 1, wakeAt: 0 })
      return () => Object.assign(sim.host('h2'), { memory: 1e9, wakeAt: 0 })
    },
  ],
  [
    'lacks the image',
    /h2 lacks the image/,
    (sim) => {
      const [host, fetching] = [sim.host('h2'), [`image ${withFailover.image} (not found)`]]
      const { schedule } = host
      host.schedule = (input) => schedule({ ...input, facts: { ...input.facts, fetching } })
      host.wakeAt = 0
      return () => Object.assign(host, { schedule, wakeAt: 0 })
    },
  ],
]

describe('a standby copy whose host', () => {
  for (const [obstacle, reason, begin] of OBSTACLES)
    test(`${obstacle} is a problem in advance, and takes over only once that ends`, async () => {
      const sim = await simulateCustody({ db: placed(withFailover, { memory: 1e6 }) })
      assert.equal(warning(sim), '')
      const end = begin(sim)
      await sim.run(2_000)
      assert.match(warning(sim), reason)
      await lose(sim, 'h1')
      await sim.run(FAILOVER.after + 40_000)
      await assertRefused(sim, reason)
      assert.match(warning(sim), reason)
      end()
      await sim.servesOn('h2', 8_000)
    })

  test('has not noticed yet that the image is gone is not promoted', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    await lose(sim, 'h1')
    sim.disk('h2').lacksImages = true
    await assertRefused(sim, /h2 lacks the image/)
  })

  test('does not fit is promoted after an up that changes the service while it waits', async () => {
    const sim = await simulateCustody({ db: placed(withStandby(), { memory: 1e6 }) })
    sim.host('h2').memory = 1
    await lose(sim, 'h1')
    await assertRefused(sim, /change the Compose file and run: serfnode up/)
    sim.up('h2', { db: { ...withStandby(), version: 'bbbbbbbb' } })
    await sim.run(30_000)
    await promoteDb(sim)
    await sim.servesOn('h2')
  })

  test('is away is a problem', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    await lose(sim, 'h2')
    assert.match(warning(sim), /h2 is away/)
  })

  for (const [need, code, db] of [
    ['failover', 'minority', withFailover],
    ['on_cut: majority', 'no-majority', placed(withStandby(), { is_once: true })],
  ] as const)
    test(`is in a minority is promoted with ${need} only once the dead hosts are removed`, async () => {
      const sim = await simulateCustody({ db })
      const reason = new RegExp(`${need} .*without h1 and h3.*serfnode host rm`)
      await lose(sim, 'h3')
      assert.match(warning(sim), reason)
      await lose(sim, 'h1')
      await assertRefused(sim, reason)
      const problem = toProblem(await promoteDb(sim).catch((error: unknown) => error))
      assert.deepEqual([problem.code, problem.reason_code], ['conflict', code])
      for (const id of ['h1', 'h3']) {
        sim.removeHost(id, 'h2')
        await sim.run(5_000)
      }
      await promoteDb(sim)
      await sim.servesOn('h2')
    })

  test('is one of two is not promoted with on_cut: majority', async () => {
    const sim = await simulateCustody(
      { db: placed(withStandby(), { is_once: true }) },
      { hosts: 2 },
    )
    await lose(sim, 'h1')
    await assertRefused(sim, /on_cut: majority/)
  })
})

describe('a failover that would not happen is a problem, and promote is the way out', () => {
  test('with two hosts', async () => {
    const sim = await simulateCustody({ db: withFailover }, { hosts: 2 })
    assert.match(warning(sim), /failover needs more than half.*serfnode promote shop\/db/)
    await lose(sim, 'h1')
    await promoteDb(sim)
    await sim.servesOn('h2')
  })

  test('with a copy that is older than max_loss', async () => {
    const sim = await simulateCustody({ db: withFailover })
    sim.inject('full disk', 'h1')
    await sim.run(FAILOVER.max_loss + 2_000)
    assert.match(warning(sim), /older than max_loss/)
    await lose(sim, 'h1')
    assert.match(warning(sim), /older than max_loss/)
    await promoteDb(sim)
    await sim.servesOn('h2')
  })

  test('with a service that was stopped, which loses nothing', async () => {
    const sim = await simulateCustody({ db: withFailover })
    await stopContainer(sim)
    await sim.run(FAILOVER.max_loss + 10_000)
    assert.equal(warning(sim), '')
    await lose(sim, 'h1')
    assert.match(warning(sim), /was stopped.*serfnode promote shop\/db/)
    assert.match(await promoteDb(sim), /taken after the stop/)
    sim.ledger.mayLag = false
    await sim.servesOn('h2')
    assert.match(detailOf(sim, 'promoted'), /nothing is lost/)
    sim.boot('h1')
    assert.equal(await sim.settle(), 'h2')
  })
})

test('a failover is a problem for an hour, which says what is lost and where that is', async () => {
  const sim = await simulateCustody({ db: withFailover })
  await lose(sim, 'h1')
  await sim.run(FAILOVER.max_loss + 10_000)
  assert.equal(warning(sim), '')
  await sim.servesOn('h2', FAILOVER.after)
  assert.match(
    detailOf(sim, 'promoted'),
    /between \S+Z and \S+Z; that is only in data on h1; to find/,
  )
  sim.boot('h1')
  await sim.settle()
  assert.match(detailOf(sim, 'promoted', 3_500_000), /only in data\.superseded-\S+ on h1; /)
  assert.equal(detailOf(sim, 'promoted', 3_600_000), '')
})
