import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import {
  createCustodyContext,
  untilJobsEnd,
  untilStopped,
} from '../../../src/policies/custody/custody-context.ts'
import { listDuties } from '../../../src/policies/custody/handover-duties.ts'
import { withDataHolds } from '../../../src/scheduler/custody/held-assignment.ts'
import { findDataHold } from '../../../src/scheduler/custody/holds.ts'
import { EMPTY_CUSTODY, type HostCustody } from '../../../src/scheduler/custody/records.ts'
import { withoutCluster } from '../../../src/scheduler/host-removal.ts'
import { putRecord } from '../../../src/scheduler/records/define-record.ts'
import { custodyCodec, handoverCodec } from '../../../src/scheduler/records/kinds.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { engineLabelsOf } from '../../support/host-versions.ts'
import { FAILOVER, simulateCustody, withData, withStandby } from './simulated-custody.ts'

const [ID, OTHER_ID] = ['20270115-020011-ab12', '20270116-020011-cd34']
const TRANSFER = { id: ID, volumes: [{ name: 'data' }], generation: 1, to: 'h2', at: 0 }
const HANDOVER = { ...TRANSFER, from: 'h1', via: 'move' } as const

/** What h1 sees of three hosts, with the service `db`. */
const viewOf = ({
  own = {} as Partial<HostCustody>,
  custody = {},
  others = 'up',
  spec = withData(),
}) =>
  ({
    self: 'h1',
    slots: [{ key: 'shop/db/1', service: { spec } }],
    liveness: new Map(Object.entries({ h1: 'up', h2: others, h3: others })),
    state: {
      ...withoutCluster({ hostSpecs: new Map() } as never),
      services: new Map([['shop/db', { spec }]]),
      hosts: new Map(
        ['h1', 'h2', 'h3'].map((name) => [
          name,
          { name, data: [], engineLabels: engineLabelsOf('current') },
        ]),
      ),
      custody: {
        handovers: [],
        done: new Set(),
        protections: new Map(),
        conversions: new Map(),
        hosts: new Map([['h1', { ...EMPTY_CUSTODY, ...own }]]),
        ...custody,
      },
    },
  }) as unknown as ClusterView

describe('for the sake of its data, a replica', () => {
  const spec = withStandby({ failover: FAILOVER })
  const own = { standbys: [TRANSFER] }
  const moving = (phase: 'copying' | 'stopping' | 'committing' | 'failed', name = 'data') => ({
    own: { moves: [{ ...TRANSFER, phase, volumes: [{ name }] }] },
  })
  const cases: [string, Parameters<typeof viewOf>[0], boolean][] = [
    ['in the last pass of its move', moving('stopping'), true],
    ['while its move commits', moving('committing'), true],
    ['in the first passes of its move', moving('copying'), false],
    ['after a failed move', moving('failed'), false],
    ['for the move of another volume', moving('stopping', 'data2'), false],
    ['for a copy of its volume', { own: { stopped: ['data'] } }, true],
    ['for a copy of another volume', { own: { stopped: ['data2'] } }, false],
    [
      'once another host has its volume',
      { custody: { handovers: [{ ...HANDOVER, from: 'h3' }] } },
      true,
    ],
    [
      'while its volume is exchanged',
      { custody: { handovers: [{ ...HANDOVER, to: 'h1' }] } },
      true,
    ],
    ['in a minority, with failover', { spec, own, others: 'down' }, true],
    ['in a majority, with failover', { spec, own }, false],
    ['in a minority, without failover', { spec: withStandby(), own, others: 'down' }, false],
    [
      'in a minority, if no host has its copy',
      { spec, own: { standbys: [{ ...TRANSFER, to: undefined }] }, others: 'down' },
      false,
    ],
  ]
  for (const [situation, facts, stops] of cases) {
    test(`is ${stops ? '' : 'not '}stopped ${situation}`, () => {
      const view = viewOf(facts)
      assert.equal(findDataHold(view.slots[0]!, 'h1', view)?.stops ?? false, stops)
    })
  }
})

describe('a host', () => {
  test('removes no job, no stopped replica, and none whose next start alone is held back', () => {
    const stays = (own: Partial<HostCustody>, state: string, run?: object): boolean => {
      const [view, spec] = [viewOf({ own }), withData()]
      const claims = { 'shop/db/1': { report: { version: spec.version, status: { state } } } }
      Object.assign(view.state.hosts.get('h1')!, { claims })
      const slots = [{ ...view.slots[0], number: 1, run }] as never
      return withDataHolds({ spec, numbers: [1] }, 'shop/db', slots, view).numbers.length > 0
    }
    assert.equal(stays({ stopped: ['data'] }, 'running'), false)
    assert.equal(stays({ stopped: ['data'] }, 'running', {}), true)
    assert.equal(stays({ stopped: ['data'] }, 'stopped'), true)
    assert.equal(stays({ standbys: [{ ...TRANSFER, generation: 0 }] }, 'running'), true)
  })

  test('sets its data aside only once the new host has installed it, and only once', () => {
    const duties = (...hosts: string[]) =>
      listDuties(
        viewOf({
          custody: { handovers: [HANDOVER], done: new Set(hosts.map((id) => `${ID}/${id}`)) },
        }),
      ).length
    assert.deepEqual([duties(), duties('h2'), duties('h2', 'h1')], [0, 1, 0])
  })

  test('takes a volume for still only when no user of it runs, or is about to', async ({
    signal,
  }) => {
    const isStill = async (
      wait: typeof untilStopped,
      { isRunning = false, state = 'running', volume = 'data', isJob = false },
    ) => {
      const spec = withData([volume])
      const claim = { report: { version: spec.version, status: { state } } }
      const slot = {
        key: 'db',
        service: { spec },
        claimants: [{ claim }],
        run: isJob ? {} : undefined,
      }
      const containers = new Map([['db', { isRunning }]])
      const context = createCustodyContext({
        local: () => ({ containers }),
        now: () => 0,
        wake: () => {},
      } as never)
      const ended = wait(context, TRANSFER.volumes, signal).then(() => true)
      context.notify({ slots: [slot] } as never)
      return Promise.race([ended, setImmediate(false)])
    }
    assert.equal(await isStill(untilStopped, { isRunning: true, state: 'stopped' }), false)
    assert.equal(await isStill(untilStopped, { state: 'backoff' }), false)
    assert.equal(await isStill(untilStopped, { state: 'stopped' }), true)
    assert.equal(await isStill(untilStopped, { isJob: true }), true)
    assert.equal(await isStill(untilStopped, { isRunning: true, volume: 'data2' }), true)
    assert.equal(await isStill(untilJobsEnd, { isRunning: true, isJob: true }), false)
  })

  test('cleans up only the half of a failed move, and a stage without a series', async () => {
    const sim = await simulateCustody({ db: withStandby() }, { hosts: 2 })
    const stage = `data.stage-${sim.record('h1').standbys[0]?.id}`
    const kept = [
      stage,
      `data.incoming-${OTHER_ID}`,
      ...['superseded', 'standby', 'export'].map((role) => `data.${role}-${ID}`),
    ]
    for (const name of [...kept, `data.incoming-${ID}`, `data.stage-${ID}`])
      sim.disk('h1').put(name, { rows: 0n })
    const moves = [{ ...TRANSFER, to: 'h1', phase: 'failed' } as const]
    sim.on('h2', (table) => putRecord(table, custodyCodec, 'h2', { ...sim.record('h2'), moves }))
    await sim.run(2_000)
    assert.deepEqual([...sim.host('h1').data].sort(), ['data', ...kept].sort())
  })

  test('keeps the data of a move that has a handover, even if the move counts as failed', async () => {
    const sim = await simulateCustody({}, { hosts: 2 })
    sim.disk('h1').put(`data.incoming-${ID}`, { rows: 0n })
    const moves = [{ ...TRANSFER, phase: 'failed' } as const]
    sim.on('h1', (table) => {
      putRecord(table, handoverCodec, ID, HANDOVER)
      putRecord(table, custodyCodec, 'h1', { ...sim.record('h1'), moves })
    })
    await sim.run(2_000)
    assert.deepEqual(sim.having('incoming'), ['h1'])
  })

  test('renews the copy of a stopped database, whatever becomes of another one', async () => {
    const broken = { ...withStandby({}, ['data2']), image: 'bad' }
    const sim = await simulateCustody({ db: withStandby({ every: 3_000 }), broken }, { hosts: 2 })
    sim.host('h1').containers.get('shop/db/1')!.isStopped = true
    const later = sim.host('h1').table.now() + 4_000
    await sim.until(() =>
      sim.record('h1').standbys.some(({ copy }) => (copy?.takenAt ?? 0) > later),
    )
    assert.deepEqual(sim.having('standby', 'data2'), [])
  })

  test('moves the rows that a database writes while it stops', async () => {
    const sim = await simulateCustody({ db: withData() }, { hosts: 2 })
    sim.move('h1', 'h2')
    await sim.until(() => sim.host('h1').containers.get('shop/db/1')?.exitsAt)
    const atSignal = sim.rows('h1')
    await sim.until(() => sim.host('h1').containers.size === 0)
    assert.notEqual(sim.rows('h1'), atSignal)
    await sim.servesOn('h2')
    assert.equal(sim.rows('h2'), sim.ledger.acknowledged.get('data'))
  })
})
