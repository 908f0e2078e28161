import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { SINCE } from './fake-cluster.ts'
import { createShop } from './shop-fixture.ts'

const buildAtAge = (ageMs: number) => {
  const { members, hosts, services } = createShop()
  const standby = {
    id: 'series',
    volumes: ['shop_data'],
    services: ['shop/db'],
    from: 'h3',
    to: 'h2',
    since: '2027-01-01T00:00:00Z',
    max_age_ms: 60_000,
    failover: false,
    copy: { taken: SINCE, sent_bytes: 1, pause_ms: 1 },
  }
  const custody = { moves: [], handovers: [], standbys: [standby] }
  return buildModel(
    { ...emptyClusterData(), self: 'h1.1', members, hosts: { ...hosts, custody }, services },
    Date.parse(SINCE) + ageMs,
  )
}

describe('a standby copy in the dashboard', () => {
  test('is shown with its host and its time, on its service only', () => {
    const { items, problems } = buildAtAge(60_000)
    assert.deepEqual(items.get('service/shop/db')?.standby, { host: 'h2', taken: SINCE })
    assert.deepEqual([items.get('service/shop/web')?.standby, problems], [undefined, []])
  })

  test('is a problem once it is too old', () => {
    assert.match(buildAtAge(61_000).problems[0]?.title ?? '', /copy of shop_data is too old/)
  })
})
