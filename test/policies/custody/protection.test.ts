import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { describeProtectionChanges } from '../../../src/operations/up/summary.ts'
import { findStandbyPolicy } from '../../../src/scheduler/custody/data-unit.ts'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { toCustodyView } from '../../../src/views/custody-view.ts'
import { blockOf } from './promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'
import { rollBack, takeDown } from './user-acts.ts'

const [plain, copied, failing] = [withData(), withStandby(), withStandby({ failover: FAILOVER })]
const updated = (spec: ServiceSpec, image = spec.image) => ({ ...spec, image, version: 'feedfeed' })

const policyOf = (sim: CustodySimulation, name = 'data') =>
  findStandbyPolicy(sim.host('h3').view!.state, [{ name }])

const up = async (
  sim: CustodySimulation,
  services: Record<string, ServiceSpec>,
  project?: string,
) => {
  sim.up('h1', services, project)
  await sim.run(5_000)
}

describe('the protection of a volume', () => {
  for (const [change, before, after] of [
    ['added', plain, failing],
    ['removed', failing, plain],
  ] as const)
    for (const cause of ['a user', 'a failure'])
      test(`stays ${change} after a rollback by ${cause}`, async () => {
        const sim = await simulateCustody({ db: before })
        await up(sim, { db: updated(after, cause === 'a failure' ? 'bad' : undefined) })
        if (cause === 'a user') rollBack(sim)
        await sim.run(5_000)
        assert.equal(sim.host('h1').containers.get('shop/db/1')?.spec.version, before.version)
        assert.deepEqual(policyOf(sim), after.standby)
        assert.equal(sim.record('h1').standbys.length, after.standby ? 1 : 0)
      })

  test('is that of the last up, whatever a service under its old name asked for', async () => {
    const sim = await simulateCustody({ db: failing })
    for (const postgres of [copied, plain]) {
      await up(sim, { postgres })
      assert.deepEqual(policyOf(sim), postgres.standby)
    }
  })

  test('keeps its copy when the service is renamed, which then fails over', async () => {
    const sim = await simulateCustody({ db: failing })
    const [{ id } = { id: '' }] = sim.record('h1').standbys
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop', ['db']))
    await sim.run(3_000)
    await up(sim, { postgres: failing })
    assert.deepEqual(
      sim.record('h1').standbys.map((each) => [each.id, each.volumes[0]?.service]),
      [[id, 'shop/postgres']],
    )
    sim.host('h1').kill()
    await sim.until(() => `${sim.where('postgres')}` === 'h2', 150_000)
  })

  test('is not removed by another project that mounts it, even while its own is down', async () => {
    const sim = await simulateCustody({ db: copied })
    await takeDown(sim)
    await up(sim, { reader: plain }, 'reports')
    assert.deepEqual(policyOf(sim), copied.standby)
  })

  test('stays one for the set when up names only one of its services', async () => {
    const cdn = withData(['files'])
    const sim = await simulateCustody({ app: withStandby({}, ['files', 'data']), cdn, db: copied })
    await up(sim, { db: failing })
    assert.deepEqual(policyOf(sim), failing.standby)
    await up(sim, { cdn })
    assert.deepEqual(policyOf(sim, 'files'), failing.standby)
  })

  test('stays while another volume of the set has one, and that up says so', async () => {
    const sim = await simulateCustody({ app: withStandby({}, ['files', 'data']), db: copied })
    const read = () => toCustodyView(sim.host('h1').view!.state).protections ?? []
    const [first, second] = [1, 2].map(() => {
      const before = read()
      sim.up('h1', { db: plain })
      return describeProtectionChanges(['data'], before, read())
    })
    assert.match(`${first}`, /data still has a standby copy .* run up for all services/)
    assert.deepEqual([second, policyOf(sim)], [[], copied.standby])
  })

  test('ends with the volume', async () => {
    const sim = await simulateCustody({ db: copied })
    const count = () => sim.host('h3').view!.state.custody.protections.size
    await takeDown(sim)
    assert.equal(count(), 1)
    sim.disk('h1').remove('data')
    sim.ledger.acknowledged.clear()
    await sim.until(() => count() === 0)
  })

  test('is named by each up that changes it, and by no other', async () => {
    const sim = await simulateCustody({ db: plain })
    const read = () => toCustodyView(sim.host('h1').view!.state).protections ?? []
    const lines = [
      plain,
      copied,
      updated(copied),
      withStandby({ max_pause: 5_000 }),
      failing,
      plain,
    ].map((db) => {
      const before = read()
      sim.up('h1', { db })
      return `${describeProtectionChanges(['data'], before, read())}`
    })
    const copy = 'a standby copy every 20s on h2'
    const failover = `${copy}, with failover after 2m and a loss of up to 1m`
    assert.deepEqual(lines, [
      '',
      `volume data now has ${copy}, without failover`,
      '',
      'volume data has new settings for its standby copy',
      `volume data now has ${failover}; before: ${copy}, without failover`,
      `volume data now has no standby copy; before: ${failover}`,
    ])
  })
})

describe('in a partition', () => {
  for (const [key, db] of [
    ['failover', copied],
    ['standby', plain],
  ] as const)
    for (const [when, delayMs] of [
      ['at once', 0],
      ['in a minority', 12_000],
    ] as const)
      test(`a service stays stopped if ${key} is removed ${when}`, async () => {
        const sim = await simulateCustody({ db: failing })
        const heal = sim.inject('partition', 'h1')
        await sim.run(delayMs)
        await up(sim, { db })
        await sim.until(() => sim.where('db').includes('h2'), 150_000)
        assert.match(blockOf(sim, 'h1'), /may take over.*volume accept data/)
        heal()
        assert.equal(await sim.settle(), 'h2')
      })

  test('a service goes on once the host of its copy has heard that failover is removed', async () => {
    const sim = await simulateCustody({ db: failing })
    await up(sim, { db: copied })
    sim.inject('partition', 'h1')
    await sim.run(FAILOVER.after + 20_000)
    assert.deepEqual([sim.where('db'), sim.starts.length], [['h1'], 1])
  })

  test('the majority does not act on a failover that the other side has not heard of', async () => {
    const sim = await simulateCustody({ db: copied })
    sim.inject('partition', 'h1')
    sim.up('h2', { db: failing })
    await sim.run(FAILOVER.after + 20_000)
    assert.deepEqual(sim.having(), ['h1'])
  })

  test('a host that boots alone waits for its copy, even if standby is removed', async () => {
    const sim = await simulateCustody({ db: copied }, { hosts: 2 })
    sim.inject('partition', 'h1')
    sim.inject('power cut', 'h1')()
    await sim.run(25_000)
    await up(sim, { db: plain })
    assert.deepEqual(sim.where('db'), [])
    sim.removeHost('h2', 'h1')
    await sim.servesOn('h1')
    assert.deepEqual(sim.record('h1').standbys, [])
  })

  test('volume accept starts the service in this minority, and not in the next', async () => {
    const sim = await simulateCustody({ db: failing })
    const heal = sim.inject('partition', 'h1')
    await sim.servesOn('')
    sim.ask('h1', (custodian, view) => custodian.accept(view, 'data'))
    await sim.servesOn('h1', 5_000)
    heal()
    await sim.run(5_000)
    sim.inject('partition', 'h1')
    await sim.servesOn('', 12_000)
  })
})
