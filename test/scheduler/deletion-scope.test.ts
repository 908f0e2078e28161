import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { advanceClaims, syncWithContainers } from '../../src/scheduler/claims.ts'
import { deleteServices } from '../../src/scheduler/desired-state.ts'
import { forgetVolumes } from '../../src/scheduler/volumes/volume-edits.ts'
import { placed, spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation } from './simulation.ts'

describe('the deletion of records', () => {
  const deploy = () => {
    const sim = createSimulation(1)
    for (const project of ['shop', 'shop2'])
      sim.up(
        'h1',
        { web: spec(), web2: placed({ has_data: true, volumes: [`${project}_data`] }) },
        project,
      )
    sim.run(3_000)
    return sim
  }
  const cases = [
    ['of shop leaves shop2', undefined, []],
    ['of web leaves web2, and the web of shop2', ['web'], ['shop/web2/1']],
    ['of no service leaves all', [], ['shop/web/1', 'shop/web2/1']],
  ] as const
  for (const [title, names, left] of cases) {
    test(title, () => {
      const sim = deploy()
      sim.on('h1', (table, view) => deleteServices(table, view, 'shop', names))
      sim.run(3_000)
      assert.deepEqual([...sim.host('h1').containers.keys()].sort(), [
        ...left,
        'shop2/web/1',
        'shop2/web2/1',
      ])
      assert.equal(sim.starts.length, 4)
    })
  }

  test('of one volume leaves those of others', () => {
    const { table, view } = deploy().host('h1')
    forgetVolumes(table, view!, ({ name }) => name === 'shop_data')
    const kept = table.all().filter(({ key, value }) => key.endsWith('_data') && value)
    assert.deepEqual(
      kept.map(({ key }) => key.split('/').at(-1)),
      ['shop2_data'],
    )
  })
})

describe('a container keeps running', () => {
  test('until a deleted service that needs it has stopped', () => {
    const stopping = (names: string[]): string[] => {
      const sim = createSimulation(1)
      const needs = [{ service: 'db', condition: 'started', required: true }] as never
      sim.up('h1', { db: spec(), cache: spec(), web: spec({ needs }) })
      sim.run(5_000)
      sim.on('h1', (table, view) => deleteServices(table, view, 'shop', names))
      sim.run(200)
      return [...sim.host('h1').containers]
        .flatMap(([key, { exitsAt }]) => (exitsAt ? key : []))
        .sort()
    }
    assert.deepEqual(stopping(['db', 'cache', 'web']), ['shop/cache/1', 'shop/web/1'])
    assert.deepEqual(stopping(['db']), ['shop/db/1'])
  })

  test('while the replica before it is being updated', () => {
    for (const web of [spec({ replicas: 2 }), placed({ is_global: true })]) {
      const sim = createSimulation(2)
      sim.up('h1', { web })
      sim.run(4_000)
      sim.up('h1', { web: { ...web, version: 'bbbbbbbb' } })
      sim.run(5_000, () => assert.notDeepEqual(sim.where('web'), []))
      assert.equal(sim.startedVersions.filter((start) => start.endsWith('bbbbbbbb')).length, 2)
    }
  })
})

describe('a host', () => {
  const report = { version: spec().version, serves: 'ready', status: { state: 'running' } }
  const claim = { phase: 'active', claimedAt: 1, report }
  const ONCE = { service: { spec: placed({ is_once: true }) } }
  const EVICTED = { eviction: 'drained' }
  const ownedBy = (rival: object, more = {}) => ({
    owner: { host: 'h2', claim: { ...claim, report: rival }, ...more },
  })

  /** What h1, one of three hosts, does with its claim. */
  const advance = ({ slot = {}, local = {}, others = 'up', isSyncing = false }): string => {
    const own = { host: 'h1', claim, ...local }
    const view = {
      self: 'h1',
      state: { hosts: new Map([['h1', { isSyncing, claims: { web: own.claim } }]]) },
      liveness: new Map(Object.entries({ h1: 'up', h2: others, h3: others })),
      slots: [{ key: 'web', service: { spec: spec() }, claimants: [own], owner: own, ...slot }],
    }
    const duplicates: string[] = []
    const { web } = advanceClaims(view as never, {
      clock: 2,
      hasSettled: () => false,
      onDuplicate: (_, id) => duplicates.push(id),
    })
    if (web === own.claim) return 'keeps'
    return web?.phase === 'releasing'
      ? `${duplicates.length > 0 ? 'reports and ' : ''}releases`
      : 'changes'
  }
  const inPhase = (phase: string) => ({ claim: { ...claim, phase } })
  const stopped = {
    claim: { ...claim, report: { version: report.version, status: { state: 'stopped' } } },
  }
  const cases: [string, string, Parameters<typeof advance>[0]][] = [
    [
      'keeps',
      'an evicted replica whose successor runs but is not ready',
      { local: EVICTED, slot: ownedBy({ ...report, isReady: false }) },
    ],
    [
      'releases',
      'an evicted replica whose successor is ready',
      { local: EVICTED, slot: ownedBy({ ...report, isReady: true }) },
    ],
    [
      'releases',
      'an evicted replica that does not serve',
      { local: { ...EVICTED, ...stopped }, slot: ownedBy({}) },
    ],
    ['releases', 'an evicted singleton', { local: EVICTED, slot: { ...ONCE, ...ownedBy({}) } }],
    [
      'releases',
      'an evicted replica whose owner is evicted too',
      { local: EVICTED, slot: ownedBy({}, EVICTED) },
    ],
    ['releases', 'a replica that another host is about to start', { slot: ownedBy({}) }],
    [
      'releases',
      'a stopped replica that another host serves',
      { local: stopped, slot: ownedBy(report) },
    ],
    ['reports and releases', 'a duplicate', { slot: ownedBy(report) }],
    [
      'keeps',
      'a seeming duplicate while its records may be stale',
      { slot: ownedBy(report), isSyncing: true },
    ],
    ['keeps', 'a replica that has no owner', { slot: { owner: undefined } }],
    ['releases', 'a job whose run is bound to another host', { slot: { run: { host: 'h2' } } }],
    ['keeps', 'a replica in a minority', { others: 'down' }],
    ['keeps', 'a singleton in a majority', { slot: ONCE }],
    ['releases', 'a singleton in a minority', { slot: ONCE, others: 'down' }],
    ['keeps', 'a stopped singleton in a minority', { slot: ONCE, others: 'down', local: stopped }],
    [
      'keeps',
      'a singleton with data in a minority',
      { slot: { service: { spec: placed({ is_once: true, has_data: true }) } }, others: 'down' },
    ],
    ['keeps', 'a new claim pending while a rival may arrive', { local: inPhase('pending') }],
    ['keeps', 'releasing what it has begun to release', { local: inPhase('releasing') }],
  ]
  for (const [action, replica, facts] of cases) {
    test(`${action} ${replica}`, () => assert.equal(advance(facts), action))
  }

  test('claims no container of a project whose records it lacks, since it would release it', () => {
    const containers = new Map(
      Object.entries({
        'shop/web/1': { isRunning: true },
        'shop/web/2': { isRunning: false },
        'shop2/web/1': { isRunning: true },
      }),
    )
    const claims = syncWithContainers(
      {},
      { containers } as never,
      { projects: new Set(['shop']), services: new Map() } as never,
    )
    assert.deepEqual(
      Object.entries(claims).map(([key, { phase }]) => `${key} ${phase}`),
      ['shop/web/1 active', 'shop/web/2 suspended'],
    )
  })
})
