import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  type DependencyFacts,
  describeMissing,
} from '../../../src/cluster/catalog/missing-dependency.ts'
import { listAwaited, nextWaitEnd } from '../../../src/runtime/children/dependencies.ts'
import { load, loadProblems } from '../../spec/load.ts'
import { catalogService, shopListing, withReplica } from './listings.ts'

const missing = (name: string, facts: Partial<DependencyFacts> = {}) =>
  describeMissing(name, {
    members: [],
    isRoleResolvable: () => false,
    listing: shopListing(),
    areNamesSettled: true,
    ...facts,
  })

test('a service is available under each of its names once a replica is ready, or all are done', () => {
  for (const name of ['web', 'web.shop', 'web.shop.serf', 'db'])
    assert.equal(missing(name), undefined)
  const db = (health: 'starting' | 'done') =>
    missing('db', { listing: withReplica(shopListing(), 'shop/db/1', { health }) })
  assert.deepEqual([db('starting'), db('done')], ['service db.shop', undefined])
  assert.equal(missing('web', { areNamesSettled: false }), 'service web.shop')
})

test('a role that is starting is not mistaken for a service of its name', () => {
  assert.equal(missing('web', { members: [{ role: 'web', status: 'alive' }] }), 'role web')
})

test('a name that two projects have says how to choose', () => {
  const listing = shopListing({ services: [...shopListing().services, catalogService('blog/web')] })
  assert.match(missing('web', { listing }) ?? '', /write web\.shop or web\.blog/)
  assert.equal(missing('web.shop', { listing }), undefined)
})

test('a child waits for what it wants only as long as the file says', async () => {
  const { settings } = await load(
    'children: {a: {image: a, needs: [q], wants: {db: 30s, web: 1m}}, b: {image: a, wants: [db]}}',
  )
  const awaited = (ms: number) =>
    settings.children.map((child) => listAwaited(child, (name) => name, ms))
  assert.deepEqual(awaited(0), [['q', 'db', 'web'], []])
  assert.deepEqual(awaited(30_000), [['q', 'web'], []])
  assert.deepEqual(
    [0, 30_000, 60_000].map((ms) => nextWaitEnd(settings.children, ms)),
    [30_000, 60_000, Number.POSITIVE_INFINITY],
  )
  assert.match(
    (await loadProblems('children: {a: {image: a, wants: {db: soon}}}')).join(),
    /1:\d+.*wants\.db.*duration/,
  )
  assert.match(
    (await loadProblems('children: {a: {image: a, wants: [db: 10s]}}')).join(),
    /write one map/,
  )
})
