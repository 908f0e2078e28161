import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { describeLoss } from '../../src/dashboard/commands.ts'
import { ownLevel } from '../../src/dashboard/model/impact.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import { child, member, SINCE } from './fake-cluster.ts'
import { createShop, replica } from './shop-fixture.ts'

const build = (change: (shop: ReturnType<typeof createShop>) => unknown) => {
  const shop = createShop()
  change(shop)
  const { members, hosts, services } = shop
  const { items, problems } = buildModel(
    { ...emptyClusterData(), self: 'h1.1', members, hosts, services },
    Date.parse(SINCE),
  )
  return {
    items,
    problems,
    titles: problems.map(({ level, title }) => `${level}: ${title}`),
    state: (id: string) => `${items.get(id)?.level}: ${items.get(id)?.state}`,
  }
}

describe('the problems of the dashboard', () => {
  test('state a cause once, and take the tick from what depends on it', () => {
    const { titles, problems, state, items } = build((shop) => shop.loseH3())
    assert.deepEqual(titles, ['down: h3 is unreachable, so shop/db is down'])
    assert.deepEqual(problems[0]?.affects, ['service/shop/db', 'service/shop/web'])
    assert.equal(state('service/shop/web'), 'warn: has 2 of 2 ready, but needs shop/db')
    const web = items.get('replica/shop/web/1')!
    // A rolling restart waits for the last two.
    assert.deepEqual([web.level, ownLevel(web), web.since], ['warn', 'ok', SINCE])
  })

  test('offer the steps of a replica, also at the cause of its outage', () => {
    const step = { text: 'use its copy', command: 'serfnode volume accept shop_db' }
    const { problems, items } = build((shop) => {
      shop.loseH3()
      Object.assign(shop.hosts.replicas[2]!, { steps: [step] })
    })
    for (const each of [problems[0], items.get('service/shop/db'), items.get('replica/shop/db/1')])
      assert.ok(each?.steps?.includes(step))
  })

  test('have a lost host as a warning, unless it was drained or had the only node of a role', () => {
    const lose = (change: Parameters<typeof build>[0]) =>
      build((shop) => {
        shop.loseH3()
        shop.hosts.replicas[2] = replica('db', 1, 'h1')
        change(shop)
      }).titles
    assert.deepEqual(
      lose(() => {}),
      ['warn: h3 is unreachable'],
    )
    assert.deepEqual(
      lose(({ h3 }) => Object.assign(h3, { drained: true })),
      [],
    )
    const mail = member('mail', { addr: '10.0.0.3', status: 'failed' })
    assert.deepEqual(
      lose(({ members }) => members.push(mail)),
      ['down: h3 is unreachable'],
    )
  })

  test("keep a host's other warnings beside a diagnosed one", () => {
    const { problems } = build(({ h3 }) =>
      Object.assign(h3, { disk_warnings: ['no space'], warnings: ['no space', 'no tunnel'] }),
    )
    assert.deepEqual(
      problems.map(({ title, reason }) => `${title}: ${reason}`),
      ['the disk of h3 is nearly full: no space', 'h3 has a warning: no tunnel'],
    )
  })

  test('leave out a host that is only overloaded', () => {
    const { titles, state, items } = build(({ h3 }) =>
      Object.assign(h3, { overload: 'CPU pressure 93 %' }),
    )
    const { id, reason } = [...items.values()].find(
      ({ kind, name }) => kind === 'host' && name === 'h3',
    )!
    assert.deepEqual(
      [titles, state(id), reason],
      [[], 'warn: is up, but overloaded', 'CPU pressure 93 %'],
    )
  })

  test('have a stopped service as a warning', () => {
    const { titles, state } = build(({ db, dbReplica }) => {
      Object.assign(db, { state: 'stopped' })
      Object.assign(dbReplica, { ready: false, status: child('db', { state: 'stopped' }) })
    })
    assert.deepEqual(titles, ['warn: shop/db is stopped'])
    assert.match(state('service/shop/web'), /^warn/)
  })

  test('have a failed run as a warning, and no job that waits or is suspended', () => {
    const id = 'service/shop/backup'
    assert.equal(build(() => {}).state(id), 'ok: is scheduled')
    assert.equal(
      build(({ backup }) => Object.assign(backup, { wanted: 0 })).state(id),
      'off: is suspended',
    )
    const { titles, items } = build(({ job, hosts }) => {
      Object.assign(job, {
        failure: { type: 'failed', planned: SINCE, reason: 'exited with code 1' },
      })
      hosts.replicas.push({
        ...replica('backup', 1, 'h1'),
        ready: false,
        status: child('backup', { state: 'failed' }) as TaskStatus,
      })
    })
    assert.deepEqual(titles, ['warn: the job shop/backup has failed'])
    for (const item of [items.get(id), items.get('replica/shop/backup/1')])
      assert.deepEqual([item?.level, item?.state, item?.verbs], ['warn', 'has failed', []])
  })
})

test('warns of each command that gives up data, and of no other', () => {
  assert.match(`${describeLoss('serfnode host rm h2.example')}`, /any data on h2\.example /)
  for (const command of ['volume forget shop_data', 'volume accept shop_data', 'promote shop/db'])
    assert.ok(describeLoss(`serfnode ${command}`), command)
  assert.equal(describeLoss('serfnode logs promote'), undefined)
})
