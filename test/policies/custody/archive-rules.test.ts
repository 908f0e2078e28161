import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planImport } from '../../../src/policies/custody/archives/plan-import.ts'
import { findSnapshotObstacle } from '../../../src/policies/custody/archives/snapshot-set.ts'
import { listVolumeSets } from '../../../src/policies/custody/archives/volume-sets.ts'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import type { ClusterState } from '../../../src/scheduler/state.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { simulateCustody, withData, withStandby } from './simulated-custody.ts'

const [ID, EARLIER] = ['20270115-020011-ab12', '20270114-020011-ab12']

const simulate = (services: Record<string, ServiceSpec>) => simulateCustody(services, { hosts: 2 })

/** The views of h1, which has the data, and of h2. */
const viewsOf = async (services: Record<string, ServiceSpec>) =>
  (await simulate(services)).hosts.map(({ view }) => view!) as [ClusterView, ClusterView]

const withState = (view: ClusterView, changes: Partial<ClusterState>): ClusterView => ({
  ...view,
  state: { ...view.state, ...changes },
})

const changing = <Value>(map: ReadonlyMap<string, Value>, key: string, changes: object) =>
  new Map(map).set(key, { ...map.get(key)!, ...changes })

const withRecord = (view: ClusterView, host: string, changes: object): ClusterView => {
  const { custody } = view.state
  const hosts = changing(custody.hosts, host, { moves: [], errors: {}, ...changes })
  return withState(view, { custody: { ...custody, hosts } })
}

const withoutH1 = (view: ClusterView): ClusterView => ({
  ...view,
  liveness: new Map(view.liveness).set('h1', 'down'),
})

/** The simulation itself lets only one host serve a volume. */
const withGlobalAgent = (view: ClusterView): ClusterView => {
  const spec = withData(['own'], {}, { is_global: true })
  return withState(view, { services: changing(view.state.services, 'shop/agent', { spec }) })
}

describe('the plan of an import', () => {
  const plan = (view: ClusterView, name = 'data', changes: object = {}) =>
    planImport(view, { id: ID, volumes: [{ name }], mayWait: true, ...changes }, 0)

  test('outranks a move that a lost host may have committed', async () => {
    const [, h2] = await viewsOf({ db: withData() })
    const generations = [h2, withoutH1(h2)].map((view) => plan(view).handover.generation)
    assert.deepEqual(generations, [1, 2])
    const moves = [{ phase: 'copying', to: 'h2', volumes: [{ name: 'data' }] }]
    assert.throws(() => plan(withRecord(h2, 'h1', { moves })), /is being moved/)
    assert.equal(plan(withoutH1(withRecord(h2, 'h1', { moves }))).handover.generation, 2)
  })

  test("in place replaces only the given volume, which stays its recorded service's", async () => {
    const [h1] = await viewsOf({ cache: withData(['cache']), db: withData(['data', 'logs']) })
    const anonymous = { number: 1, target: '/data', by_image: true }
    const volumes = [{ name: 'data', service: 'shop/cache', anonymous }]
    const { handover, missing } = plan(h1, '', { volumes })
    assert.deepEqual(
      [handover.volumes, handover.earlier, missing],
      [[{ name: 'data', service: 'shop/db', anonymous: undefined }], undefined, []],
    )
  })

  test('takes a service from its folder to no other host, and never a global one', async () => {
    const [h1, h2] = await viewsOf({
      db: withData(['data'], {}, { has_folder: true }),
      agent: withData(['own']),
    })
    assert.equal(plan(h1).handover.to, 'h1')
    assert.throws(() => plan(h2), /writes to a mounted folder/)
    for (const view of [h1, h2])
      assert.throws(() => plan(withGlobalAgent(view), 'own'), /mode: global/)
  })

  test('is refused on a removed host, and for new data on a drained one', async () => {
    const [h1, h2] = await viewsOf({ db: withData() })
    const { hostSpecs } = h1.state
    const withSpec = (spec: object) => withState(h1, { hostSpecs: changing(hostSpecs, 'h1', spec) })
    assert.throws(() => plan(withSpec({ removed: {} })), /was removed from its cluster/)
    assert.throws(() => plan(withSpec({ isDrained: true }), 'new'), /h1 is drained/)
    plan(withSpec({ isDrained: true }))
    plan(h2, 'data', { constraints: [{ key: 'node.hostname', is: true, value: 'old' }] })
  })

  test('waits only for a handover of the same volume by another command', async () => {
    const [h1] = await viewsOf({ db: withData() })
    const deciding = (id: string, name: string) =>
      withRecord(h1, 'h1', { promotions: [{ id, volumes: [{ name }] }] })
    assert.throws(() => plan(deciding(EARLIER, 'data')), /already being replaced/)
    plan(deciding(ID, 'data'))
    plan(deciding(EARLIER, 'logs'))
  })

  test('joins only the earlier imports of its set that no handover has outdated', async () => {
    const h2 = withoutH1((await viewsOf({ db: withData(['data', 'logs']) }))[1])
    const planWith = (generation: number) => {
      const imports = ['logs', 'other'].map((name) => ({ name, id: EARLIER, generation }))
      const data = imports.map(({ name }) => copyName(name, 'incoming', EARLIER))
      const hosts = changing(h2.state.hosts, 'h2', { data })
      const { earlier, missing } = plan(withRecord(withState(h2, { hosts }), 'h2', { imports }))
      return [earlier.map(({ name }) => name), missing]
    }
    assert.deepEqual(planWith(0), [['logs'], []])
    assert.deepEqual(planWith(1), [[], ['logs']])
  })

  test('waits for a local volume of the set, but not for one with options', async () => {
    const planWith = async (Options: object) => {
      const Mounts = [
        { Type: 'volume', Source: 'logs', VolumeOptions: { DriverConfig: { Options } } },
      ]
      const [, h2] = await viewsOf({
        db: withData(['data', 'logs'], { host: { Mounts } as never }),
      })
      return plan(withoutH1(h2)).missing
    }
    assert.deepEqual(await planWith({}), ['logs'])
    await assert.rejects(planWith({ type: 'nfs' }), /logs has a driver or driver_opts/)
  })
})

describe('the requests of an import', () => {
  test('change nothing in a dry run, and hand over once if they are repeated', async () => {
    const sim = await simulate({ db: withData() })
    const ask = async (isDryRun = false) => {
      const request = { id: ID, volumes: [{ name: 'data' }] }
      const result = sim.ask('h1', ({ importSet }, view) => importSet(view, request, isDryRun))
      const outcome = await Promise.race([
        result.then(() => 'done'),
        sim.run(2_000).then(() => 'waits'),
      ])
      await sim.run(4_000)
      return [outcome, sim.host('h1').view!.state.custody.handovers.map((each) => each.generation)]
    }
    sim.ledger.mayLag = true
    assert.deepEqual(await ask(true), ['done', []])
    assert.deepEqual(await ask(), ['waits', []])
    sim.disk('h1').put(copyName('data', 'incoming', ID), { rows: 1n })
    await sim.run(4_000)
    assert.deepEqual(await ask(), ['done', [1]])
  })

  test('keep the copies of a command whose lease has not ended', async () => {
    const sim = await simulate({})
    await sim.ask('h1', ({ lease }) => lease(EARLIER, AbortSignal.abort()))
    sim.disk('h1').put(copyName('data', 'incoming', ID), { rows: 1n })
    await sim.run(3_000)
    assert.deepEqual(sim.having('incoming'), ['h1'])
  })

  test('leave a standby or superseded copy alone when a lease ends', async () => {
    const sim = await simulate({})
    await sim.ask('h1', ({ lease }) => lease(ID, AbortSignal.abort()))
    const roles = ['export', 'incoming', 'standby', 'superseded'] as const
    for (const role of roles) sim.disk('h1').put(copyName('data', role, ID), { rows: 1n })
    await sim.run(3_000)
    assert.deepEqual(
      roles.filter((role) => sim.having(role).length > 0),
      ['standby', 'superseded'],
    )
  })
})

describe('a snapshot', () => {
  test('is refused for a volume that is lost, or has yet to be installed', async () => {
    const [h1, h2] = await viewsOf({ db: withData() })
    const request = { id: ID, volumes: ['data'], peers: [] }
    assert.equal(findSnapshotObstacle(h1, request), undefined)
    const [key] = h1.state.volumes.keys()
    const volumes = changing(h1.state.volumes, key!, { state: 'lost' })
    assert.match(
      JSON.stringify(findSnapshotObstacle(withState(h1, { volumes }), request)),
      /data.* h1.*volume forget/,
    )
    const { handover } = planImport(h2, { id: ID, volumes: [{ name: 'data' }] }, 0)
    const arriving = withState(h2, { custody: { ...h2.state.custody, handovers: [handover] } })
    assert.match(`${findSnapshotObstacle(arriving, request)}`, /being moved or replaced/)
  })

  test('of several services keeps to the shortest max_pause, and does not block other volumes', async () => {
    const rarely = { every: 3_600_000 }
    const sim = await simulate({
      db: withStandby({ ...rarely, max_pause: 9_000 }),
      queue: withStandby({ ...rarely, max_pause: 1_000 }, ['queue']),
      cache: withData(['cache']),
    })
    sim.disk('h1').pauseMs = 2_000
    const snapshot = (id: string, ...volumes: string[]) =>
      sim
        .ask('h1', ({ snapshotSet }, view) =>
          snapshotSet(view, { id, volumes, peers: [] }, new AbortController().signal),
        )
        .catch(String)
    for (const order of [
      ['data', 'queue'],
      ['queue', 'data'],
    ]) {
      const results = Promise.all([snapshot(ID, ...order), snapshot(EARLIER, 'cache')])
      await sim.run(2_000)
      assert.match(`${await results}`, RegExp(`longer than max_pause,${EARLIER}$`))
    }
  })
})

describe('the sets of an archive', () => {
  const summarize = (view: ClusterView) => {
    const { sets, omitted } = listVolumeSets(view)
    return [
      ...sets.map(({ services, volumes }) => `${services}: ${volumes.map(({ name }) => name)}`),
      ...omitted.map(({ service, what }) => `${service} lacks ${what}`),
    ]
  }

  test('divide a project by its services, and hold it together once it is down', async () => {
    const sim = await simulate({ web: withData(['uploads']), db: withData(['logs', 'data']) })
    assert.deepEqual(summarize(sim.host('h1').view!), ['shop/db: data,logs', 'shop/web: uploads'])
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
    await sim.run(5_000)
    assert.deepEqual(summarize(sim.host('h1').view!), ['shop/db,shop/web: data,logs,uploads'])
  })

  test('have a shared volume once for each project, and nothing of one-offs or global services', async () => {
    const sim = await simulate({
      db: withData(['data'], { host: { Binds: ['/srv/a:/a'] } }),
      run: withData(['unborn'], { one_off_of: 'db', replicas: 0 }),
      agent: withData(['own']),
      stateless: withData([], {}, { is_global: true, has_data: false }),
    })
    sim.up('h1', { db: withData() }, 'blog')
    await sim.run(3_000)
    assert.deepEqual(summarize(withGlobalAgent(sim.host('h1').view!)).sort(), [
      'blog/db: data',
      'shop/agent lacks its volumes on each host, because it has mode: global',
      'shop/db: data',
    ])
  })

  test('name a namesake on another host, and no volume of a removed one', async () => {
    const [h1] = await viewsOf({ db: withData() })
    const [[key, record]] = [...h1.state.volumes] as [[string, never]]
    const volumes = new Map(h1.state.volumes)
      .set(key.replace('h1', 'h2'), { ...(record as object), host: 'h2', state: 'unused' } as never)
      .set('removed', { ...(record as object), name: 'old', host: 'h9' } as never)
    assert.deepEqual(summarize(withState(h1, { volumes })), [
      'shop/db: data',
      'shop/db lacks the other volume data, on h2',
    ])
    assert.equal(listVolumeSets(withState(h1, { volumes })).unsaved?.[0]?.name, 'data')
  })

  test("carry the user's constraints, and whether the service is bound to its host", async () => {
    const constraints = [{ key: 'node.hostname', is: true, value: 'h1' }]
    const [h1] = await viewsOf({
      db: withData(['data'], {}, { constraints }),
      web: withData(['uploads'], {}, { of_home: ['device /dev/a'] }),
    })
    assert.deepEqual(
      listVolumeSets(h1).sets.map((set) => [set.constraints, set.is_pinned]),
      [
        [constraints, false],
        [[], true],
      ],
    )
  })

  test('name the folders that a service writes to', async () => {
    const host = { Binds: ['/srv/a:/a', '/srv/b:/b:ro'] }
    const [h1] = await viewsOf({ db: withData([], { host }, { has_folder: true }) })
    assert.deepEqual(summarize(h1), ['shop/db lacks the mounted path /srv/a'])
  })
})
