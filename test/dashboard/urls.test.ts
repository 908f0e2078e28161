import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import { CLOCK } from '../views/diagnosis/placement-fixture.ts'
import { ingressView, UNISSUED, urlView } from '../views/ingress-fixture.ts'
import { createShop } from './shop-fixture.ts'

type Shop = ReturnType<typeof createShop>

const urlsOfWeb = ({ members, hosts, services }: Shop, urls = [urlView()]) => {
  const placement = { ...hosts, ingress: ingressView(['current'], urls) }
  const { items } = buildModel(
    { ...emptyClusterData(), members, hosts: placement, services },
    CLOCK,
  )
  return (
    items.get('service/shop/web')?.urls?.map(({ level, details }) => `${level}: ${details}`) ?? []
  )
}

describe('a URL in the dashboard', () => {
  test('is fine while one replica answers', () => {
    const shop = createShop()
    Object.assign(shop.hosts.replicas[0]!, { ready: false })
    assert.match(`${urlsOfWeb(shop)}`, /^ok: served by h1/)
  })

  test('is down while its replicas wait for a database that is down', () => {
    const shop = createShop()
    shop.loseH3()
    for (const each of shop.hosts.replicas.filter(({ service }) => service === 'web'))
      Object.assign(each, { ready: false, status: { ...each.status, state: 'waiting' } })
    assert.match(`${urlsOfWeb(shop)}`, /^down: no replica is ready/)
  })

  test('has a warning while a replica runs without its database, whatever the others do', () => {
    const shop = createShop()
    shop.loseH3()
    assert.match(`${urlsOfWeb(shop)}`, /^warn: may fail without shop\/db/)
    Object.assign(shop.hosts.replicas[0]!, { ready: false, host: 'h3', status: undefined })
    assert.match(`${urlsOfWeb(shop)}`, /^warn: may fail without shop\/db/)
  })

  test('comes before the others if it has failed', () => {
    assert.match(`${urlsOfWeb(createShop(), [urlView(), urlView(), UNISSUED])}`, /^down: /)
  })
})
