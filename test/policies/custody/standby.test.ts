import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { mayKeepCopy } from '../../../src/policies/custody/check-target.ts'
import { forgetVolumes } from '../../../src/scheduler/volumes/volume-edits.ts'
import { findStaleCopies } from '../../../src/views/diagnosis/custody-notes.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { blockOf } from './promoting.ts'
import { includesRows } from './row-ledger.ts'
import {
  type CustodySimulation,
  simulateCustody,
  withData,
  withStandby,
} from './simulated-custody.ts'

const twoHosts = () => simulateCustody({ db: withStandby() }, { hosts: 2 })

const loseVolume = async (sim: CustodySimulation): Promise<void> => {
  sim.host('h1').containers.clear()
  sim.disk('h1').remove('data')
  sim.ledger.acknowledged.clear()
  await sim.run(30_000)
}

describe('a standby copy', () => {
  test('stays on a drained host, unless that has another processor', () => {
    const staysOn = (arch: string): boolean => {
      const state = {
        hosts: new Map(Object.entries({ h1: { arch: 'amd64' }, h2: { arch } })),
        hostSpecs: new Map([['h2', { isDrained: true }]]),
        services: new Map([['shop/db', { spec: withStandby() }]]),
      }
      return mayKeepCopy(state as never, ['shop/db'], 'h1', 'h2')
    }
    assert.deepEqual([staysOn('amd64'), staysOn('arm64')], [true, false])
  })

  for (const fault of ['power cut', 'partition'] as const)
    test(`is promoted with two hosts after a ${fault}, and the old host keeps its rows`, async () => {
      const sim = await twoHosts()
      const rows = sim.rows('h1')
      await sim.run(22_000)
      const end = sim.inject(fault, 'h1')
      await sim.run(12_000)
      void sim.promote('h2')
      await sim.until(() => sim.where('db').includes('h2'))
      end()
      assert.equal(await sim.settle(), 'h2')
      assert.ok(includesRows(sim.rows('h2'), rows))
      assert.deepEqual([sim.having('superseded'), sim.having('standby')], [['h1'], ['h1']])
    })

  for (const ms of [300, 500, 600, 800, 900, 1_200])
    test(`is promoted for good or not at all if its host loses power after ${ms} ms`, async () => {
      const sim = await simulateCustody({ db: withStandby() })
      sim.host('h1').kill()
      await sim.run(11_000)
      void sim.promote('h2')
      await sim.run(ms)
      sim.host('h3').table.merge(sim.host('h2').table.all())
      const heal = sim.inject('partition', 'h3')
      sim.inject('power cut', 'h2')()
      sim.boot('h1')
      await sim.run(30_000)
      const [host] = sim.where('db')
      heal()
      assert.equal(await sim.settle(), host)
    })

  test('keeps the old host waiting while its promotion is decided, but not saved', async () => {
    const sim = await twoHosts()
    sim.host('h1').kill()
    await sim.run(12_000)
    void sim.promote('h2')
    await sim.until(() => sim.record('h2').promotions?.length)
    const end = sim.inject('full disk', 'h2')
    sim.boot('h1')
    await sim.run(10_000)
    assert.deepEqual(sim.where('db'), [])
    end()
    assert.equal(await sim.settle(), 'h2')
  })

  test('is not promoted later if a full disk has failed the command', async () => {
    const sim = await twoHosts()
    const ends = [sim.inject('power cut', 'h1'), sim.inject('full disk', 'h2')]
    await sim.run(12_000)
    const [refusal] = await Promise.all([sim.promote('h2'), sim.run(3_000)])
    assert.match(`${refusal}`, /no space/)
    for (const end of ends) end()
    assert.equal(await sim.settle(), 'h1')
  })

  test('is not promoted while its source is up', async () => {
    assert.match(`${await (await twoHosts()).promote('h2')}`, /h1 is not lost/)
  })

  test('makes its service wait after a boot, until a user accepts for that boot', async () => {
    const sim = await twoHosts()
    sim.host('h2').kill()
    for (const _boot of [1, 2]) {
      sim.inject('power cut', 'h1')()
      await sim.run(30_000)
      assert.deepEqual(sim.where('db'), [])
      assert.match(blockOf(sim, 'h1'), /h2, which may have newer data.*accept data/)
      sim.ask('h1', (custodian, view) => custodian.accept(view, 'data'))
      await sim.run(6_000)
      assert.deepEqual(sim.where('db'), ['h1'])
    }
  })

  test('does not interrupt its service when only the agent restarts', async () => {
    const sim = await twoHosts()
    sim.host('h2').kill()
    sim.inject('restart of the agent', 'h1')
    await sim.run(30_000)
    assert.deepEqual([sim.where('db'), sim.starts.length], [['h1'], 1])
  })

  test('by a stop starts the service again, even if the agent dies meanwhile', async () => {
    const sim = await simulateCustody({ db: withStandby({ consistency: 'stop' }) })
    await sim.servesOn('')
    sim.inject('restart of the agent', 'h1')
    await sim.servesOn('h1', 10_000)
  })

  test('replaces a volume that is gone', async () => {
    const sim = await twoHosts()
    await loseVolume(sim)
    void sim.promote('h2')
    assert.ok(includesRows(sim.rows(await sim.settle()), 1n))
  })

  test('is not overwritten by the empty volume that a user has accepted', async () => {
    const sim = await twoHosts()
    const [copy] = sim.host('h2').data
    await loseVolume(sim)
    sim.on('h1', (table, view) => forgetVolumes(table, view, () => true))
    await sim.settle()
    assert.deepEqual(sim.having('standby'), ['h2', 'h2'])
    assert.ok(includesRows(sim.rows('h2', copy), 1n))
  })

  test('is a problem for as long as it is too old', async () => {
    const sim = await twoHosts()
    const stale = (): string => {
      const { view, table } = sim.host('h1')
      const input = {
        placement: toPlacementView(view!, 0),
        services: [],
        members: [],
        clock: table.now(),
      }
      return findStaleCopies(input)
        .map(({ kind, detail }) => `${kind}: ${detail}`)
        .join()
    }
    const end = sim.inject('full disk', 'h2')
    await sim.run(40_000)
    assert.equal(stale(), '')
    await sim.run(20_000)
    assert.match(stale(), /^copy-stale: .*no space left on h2/)
    end()
    await sim.until(() => !stale())
  })

  for (const [hosts, to] of [
    [2, 'h2'],
    [3, 'h3'],
  ] as const)
    for (const fault of ['power cut', 'partition'] as const)
      test(`that was promoted is not replaced by a move to ${to} that a ${fault} had interrupted`, async () => {
        const sim = await simulateCustody({ db: withStandby() }, { hosts })
        sim.move('h1', to)
        await sim.until(() => sim.lastMove()?.phase === 'done')
        const end = sim.inject(fault, 'h1')
        await sim.run(12_000)
        void sim.promote('h2')
        await sim.servesOn('h2')
        const rows = sim.rows('h2')
        end()
        assert.ok(includesRows(sim.rows(await sim.settle()), rows))
      })

  test('that was promoted in a minority yields to a move on the other side', async () => {
    const sim = await simulateCustody({ db: withStandby() })
    sim.move('h1', 'h3')
    await sim.run(1_000)
    const heal = sim.inject('partition', 'h2')
    await sim.run(12_000)
    void sim.promote('h2')
    await sim.servesOn('h2,h3')
    heal()
    assert.equal(await sim.settle(), 'h3')
  })
})

describe('an import', () => {
  for (const id of ['h1', 'h2'])
    test(`on ${id} restarts the service on the archive, and keeps what it replaces`, async () => {
      const sim = await simulateCustody({ db: withData() })
      void sim.importOn(id, 1n)
      assert.deepEqual(
        [await sim.settle(), sim.rows(id) & 3n, sim.having('superseded')],
        [id, 1n, ['h1']],
      )
    })

  test('does not separate the volumes of a service', async () => {
    const sim = await simulateCustody({ db: withData(['data', 'logs']) })
    assert.match(`${await sim.importOn('h2', 1n)}`, /also use logs on h1/)
  })

  test('of each volume in turn leaves no current standby copy of what it has replaced', async () => {
    const sim = await simulateCustody({ db: withStandby({ every: 3_600_000 }, ['data', 'logs']) })
    const replaced = sim.rows('h1', 'logs')
    const archive = sim.rows('h1')
    for (const volume of ['data', 'logs']) {
      void sim.importOn('h1', archive, volume)
      await sim.settle()
    }
    sim.host('h1').kill()
    await sim.run(12_000)
    void sim.promote('h2')
    await sim.servesOn('h2')
    assert.equal(sim.rows('h2', 'logs') & replaced, 0n)
  })
})
