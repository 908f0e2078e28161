import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { toDashboardBackups } from '../../src/dashboard/collect/backups.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { surveyBackups } from '../../src/operations/backup/backup-catalog.ts'
import { taken } from '../operations/backup/fixtures.ts'
import { SINCE } from './fake-cluster.ts'
import { createShop, replica } from './shop-fixture.ts'

const WINDOW = { service: 'db', from: SINCE, until: '2027-01-20T08:00:00.000Z' }

const fulfilled = <T>(value: T) => ({ status: 'fulfilled', value }) as const

const build = ({ members, hosts, services }: ReturnType<typeof createShop>) =>
  buildModel({ ...emptyClusterData(), self: 'h1.1', members, hosts, services }, Date.parse(SINCE))

describe('the backups in the dashboard', () => {
  test('reach back to the oldest one that is complete and has not failed a rehearsal', () => {
    const survey = surveyBackups([
      ...taken('2027-01-01T03', { kind: 'partial', lacks: ['db'] }),
      ...taken('2027-01-02T03', { files: { failed: 1 } }),
      ...taken('2027-01-03T03', { kind: 'undo' }),
      ...taken('2027-01-04T03'),
      ...taken('2027-01-05T03'),
    ])
    const { oldest, backups = [] } =
      toDashboardBackups(fulfilled(survey), fulfilled([])).repository ?? {}
    assert.equal(oldest, '2027-01-04T03:30:00.000Z')
    assert.deepEqual(
      backups.map(({ isFaulty }) => isFaulty),
      [false, false, false, true, true],
    )
    assert.match(backups.at(-1)?.details ?? '', /^partial · .* · lacks data of db$/)
  })

  test("have an archive's window while the repository cannot be read, and say so", () => {
    assert.deepEqual(
      toDashboardBackups(
        { status: 'rejected', reason: new Error('no answer') },
        fulfilled([{ ...WINDOW, archive: 'a', is_current: true, bases: [] }]),
      ),
      { repository: undefined, windows: [WINDOW], errors: ['no answer'] },
    )
  })

  test('have been failing since the first of their failures', () => {
    const shop = createShop()
    const failure = { type: 'failed', planned: WINDOW.until, since: SINCE, reason: 'no answer' }
    Object.assign(shop.job, { failure })
    assert.equal(build(shop).problems[0]?.since, SINCE)
  })
})

describe('a member on a drained host in the dashboard', () => {
  test('is stopped, and its reason does not say that again', () => {
    const shop = createShop()
    Object.assign(shop.h3, { state: 'drained' })
    const stuck = 'is stopped while h3 is drained'
    Object.assign(shop.dbReplica, { members_needed: 2, ready: false, status: undefined, stuck })
    const { state, reason } = build(shop).items.get('replica/shop/db/1') ?? {}
    assert.deepEqual([state, reason], ['is stopped', 'h3 is drained'])
  })
})

describe('a replicated volume in the dashboard', () => {
  test('counts its whole copies, says what the other does, and cannot be scaled', () => {
    const shop = createShop()
    Object.assign(shop.db, { copies_of: 'shop_data', members_needed: 2, wanted: 3 })
    const copies = [shop.dbReplica, replica('db', 2, 'h1'), replica('db', 3, 'h2')]
    shop.hosts.replicas.push(...copies.slice(1))
    for (const copy of copies) Object.assign(copy, { copy_of: 'shop_data' })
    const { volume, state, verbs } = build(shop).items.get('service/shop/db') ?? {}
    assert.deepEqual([volume, state, verbs], ['shop_data', 'has 3 of 3 copies whole', ['restart']])

    const health = { status: 'starting', since: SINCE, output: 'is being filled' }
    Object.assign(shop.dbReplica, { ready: false, status: { ...shop.dbReplica.status, health } })
    const { items } = build(shop)
    assert.equal(items.get('service/shop/db')?.state, 'has 2 of 3 copies whole')
    assert.equal(items.get('replica/shop/db/1')?.reason, 'is being filled')
    assert.equal(items.get('replica/shop/db/2')?.state, 'is whole')
  })
})
