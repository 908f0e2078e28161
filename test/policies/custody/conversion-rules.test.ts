import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planConversion } from '../../../src/policies/custody/conversions/plan-conversion.ts'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import type { FolderConversion } from '../../../src/spec/service/folder-conversion.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { job } from '../../scheduler/job-fixtures.ts'
import { printing } from './promoting.ts'
import { type CustodySimulation, simulateCustody, withData } from './simulated-custody.ts'

const SOURCE = '/srv/shop/data'
const REQUEST = {
  id: '20270115-020011-ab12',
  project: 'shop',
  source: SOURCE,
  volume: 'files',
  key: 'files',
}

const onFolder = (source = SOURCE, host = 'h1', changes: Partial<ServiceSpec> = {}) =>
  withData(
    [],
    { host: { Binds: [`${source}:/data`] }, paths: [{ source, hosts: ['h1', 'h2'] }], ...changes },
    { has_folder: true, constraints: [{ key: 'node.hostname', is: true, value: host }] },
  )

const deployed = async (services: Record<string, ServiceSpec> = {}, blog?: ServiceSpec) => {
  const sim = await simulateCustody({ app: onFolder(), ...services }, { hosts: 2 })
  if (blog) sim.up('h1', { blog }, 'blog')
  await sim.run(blog ? 3_000 : 0)
  return sim
}

const planIn = (view: ClusterView, changes: object = {}, ...earlier: object[]) => {
  const records = earlier.map((each) => {
    const record = { ...REQUEST, host: 'h1', mounts: [], phase: 'done', switched: [], ...each }
    return [record.volume, record as FolderConversion] as const
  })
  const custody = { ...view.state.custody, conversions: new Map(records) }
  return planConversion({ ...view, state: { ...view.state, custody } }, { ...REQUEST, ...changes })
}

describe('the plan of a conversion', () => {
  test("has the folder's own host and services", async () => {
    const others = {
      other: onFolder('/srv/other', 'h2'),
      run: onFolder(SOURCE, 'h2', { one_off_of: 'app' }),
    }
    const sim = await deployed(others, onFolder(SOURCE, 'h2'))
    const { host, mounts, phase, path } = planIn(sim.host('h1').view!)
    assert.deepEqual(
      { host, mounts, phase, path },
      {
        host: 'h1',
        mounts: [{ service: 'app', target: '/data', subpath: '' }],
        phase: 'copying',
        path: undefined,
      },
    )
    assert.equal(planIn(sim.host('h1').view!, { source: '/srv/other' }).host, 'h2')
    assert.throws(() => planIn(sim.host('h1').view!, { source: '/typo' }), /they mount \/srv/)
    assert.throws(
      () => planIn(sim.host('h1').view!, { project: 'x' }),
      printing(/first deploy .*: serfnode up$/),
    )
  })

  test('ignores services that are being removed, and other folders of other projects', async () => {
    const sim = await deployed({ gone: onFolder(SOURCE, 'h2') }, onFolder('/srv/blog'))
    assert.throws(() => planIn(sim.host('h1').view!), /each have their own/)
    sim.up('h1', { shared: onFolder() }, 'old')
    await sim.run(3_000)
    const view = sim.host('h1').view!
    const services = new Map(view.state.services)
    for (const key of ['shop/gone', 'old/shared'])
      services.set(key, { ...services.get(key)!, deleting: true } as never)
    assert.equal(planIn({ ...view, state: { ...view.state, services } }).host, 'h1')
  })

  test('for a service without a replica is on the host that fits it, or else on its home', async () => {
    for (const [wanted, host] of [
      ['h2', 'h2'],
      ['h9', 'h1'],
    ]) {
      const sim = await deployed({ app: onFolder(SOURCE, wanted, { replicas: 0 }) })
      assert.equal(planIn(sim.host('h1').view!).host, host)
    }
  })

  test('is refused for a path of the system, and for one that is copied to the hosts', async () => {
    const paths = [{ source: '/srv/static', copy: 'hash' }] as never
    const view = (await deployed({ logs: onFolder('/var/log') })).host('h1').view!
    assert.throws(() => planIn(view, { source: '/var/log' }), /belongs to the running system/)
    const app = view.state.services.get('shop/app')!
    const services = new Map([
      ['shop/app', { ...app, spec: onFolder('/srv/static', 'h1', { paths }) }],
    ])
    assert.throws(
      () => planIn({ ...view, state: { ...view.state, services } }, { source: '/srv/static' }),
      /no service writes to it/,
    )
  })

  test('repeats only a finished conversion of the same folder to the same volume', async () => {
    const view = (await deployed()).host('h1').view!
    assert.equal(planIn(view, {}, {}).phase, 'stopping')
    assert.throws(() => planIn(view, {}, { phase: 'copying' }), /h1 is still at it/)
    assert.throws(() => planIn(view, {}, { volume: 'other' }), /has become the volume/)
    for (const foreign of [{ project: 'blog' }, { source: '/srv/other' }]) {
      assert.throws(() => planIn(view, {}, foreign), /the volume files exists already/)
      assert.equal(planIn(view, {}, { ...foreign, volume: 'other' }).phase, 'copying')
    }
  })

  test('takes no name that a service declares, or whose volume is lost', async () => {
    const sim = await deployed({ idle: withData(['files'], { replicas: 0 }), db: withData() })
    assert.throws(() => planIn(sim.host('h1').view!), /exists already/)
    sim.on('h1', (table, view) => deleteServices(table, view, 'shop', ['db']))
    await sim.run(3_000)
    const view = sim.host('h1').view!
    const hosts = new Map([...view.state.hosts].map(([id, host]) => [id, { ...host, data: [] }]))
    const lost = { ...view, state: { ...view.state, hosts } }
    assert.throws(() => planIn(lost, { volume: 'data' }), /exists already/)
  })
})

describe('a conversion', () => {
  const convert = (
    sim: CustodySimulation,
    changes = {},
    { signal } = new AbortController(),
    on = 'h1',
  ) =>
    sim.ask(on, (custodian, view) =>
      custodian.convert(view, { ...REQUEST, ...changes }, signal).then(() => '', String),
    )
  const record = (sim: CustodySimulation) =>
    sim.host('h2').view?.state.custody.conversions.get('files')
  const cancel = (sim: CustodySimulation) =>
    sim.ask('h2', ({ cancelConversion }, view) => cancelConversion(view, 'files'))
  const soon = (sim: CustodySimulation, result: Promise<string>) =>
    Promise.race([result, sim.run(500).then(() => 'still running')])

  test('changes nothing in a dry run, on another host, or while the volume is busy', async () => {
    const sim = await deployed()
    assert.equal(await soon(sim, convert(sim, { dry_run: true })), '')
    assert.match(await soon(sim, convert(sim, {}, undefined, 'h2')), /the folder is on h1/)
    assert.equal(record(sim), undefined)
    void convert(sim)
    assert.match(await soon(sim, convert(sim, { id: '20270115-020012-ab12' })), /files is busy/)
  })

  test('is complete only after its services have stopped, and does not wait for others', async () => {
    const sim = await deployed({ other: onFolder('/srv/other') }, onFolder(SOURCE, 'h2'))
    const { containers } = sim.host('h1')
    const app = containers.get('shop/app/1')!
    void convert(sim)
    // As if its grace period lasted.
    for (const end = sim.time.now + 6_000; sim.time.now < end; await sim.run(100))
      containers.set('shop/app/1', { ...app })
    assert.equal(record(sim)?.phase, 'stopping')
    await sim.until(() => record(sim)?.phase === 'done', 10_000)
  })

  test('lets its services run until a job on the folder has ended', async () => {
    const { host, paths, placement } = onFolder()
    const sim = await deployed({ dump: job('slow', { host, paths, placement }) })
    void convert(sim)
    await sim.run(4_000)
    assert.deepEqual([record(sim)?.phase, sim.where('app')], ['copying', ['h1']])
  })

  test('records why it has failed', async () => {
    const [sim, command] = [await deployed(), new AbortController()]
    const interrupted = convert(sim, {}, command)
    command.abort()
    await sim.run(2_000)
    assert.match(await interrupted, /the conversion was interrupted/)
    sim.inject('full disk', 'h1')
    const failed = convert(sim, { id: '20270115-020012-ab12' })
    await sim.run(2_000)
    assert.match(await failed, /no space/)
  })

  test('can be cancelled while it is under way only once its host is removed', async () => {
    const sim = await deployed()
    assert.throws(() => cancel(sim), /was never a folder/)
    void convert(sim)
    await sim.until(() => record(sim))
    assert.throws(() => cancel(sim), /still under way/)
    sim.host('h1').kill()
    await sim.run(12_000)
    sim.removeHost('h1', 'h2')
    await sim.run(1_000)
    cancel(sim)
    await sim.run(1_000)
    assert.equal(record(sim), undefined)
  })
})
