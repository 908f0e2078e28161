import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { previewAction } from '../../src/dashboard/actions/preview.ts'
import { emptyClusterData } from '../../src/dashboard/cluster-data.ts'
import type { ClusterMonitor } from '../../src/dashboard/collect/monitor.ts'
import type { ClusterLink } from '../../src/dashboard/link.ts'
import { buildModel } from '../../src/dashboard/model/model.ts'
import type { DashboardAction } from '../../src/dashboard/protocol.ts'
import { ingressView, urlView } from '../views/ingress-fixture.ts'
import { SINCE } from './fake-cluster.ts'
import { createShop, replica } from './shop-fixture.ts'

type Shop = ReturnType<typeof createShop>

/** `simulate` makes of a copy of the shop what the scheduler would. */
const preview = async (
  shop: Shop,
  action: DashboardAction,
  simulate = (_: Shop['hosts']) => {},
) => {
  const { members, hosts, services } = shop
  const data = { ...emptyClusterData(), self: 'h1.1', members, hosts, services }
  const model = buildModel(data, Date.parse(SINCE))
  const simulated = structuredClone(hosts)
  simulate(simulated)
  const link: ClusterLink = async (path) => {
    const view = { ...(/scale|drained/.test(path) ? simulated : hosts), index: '1' }
    return { status: 200, body: Readable.from([Buffer.from(JSON.stringify(view))]) }
  }
  const cluster = {
    data,
    link: () => link,
    current: () => ({ model }),
    item: (id: string) => model.items.get(id),
  } as unknown as ClusterMonitor
  return (await previewAction(action, cluster, new AbortController().signal)).steps.join(' ')
}

const scale = (shop: Shop, name: string, replicas: number) =>
  preview(shop, { verb: 'scale', id: `service/shop/${name}`, replicas }, (next) => {
    next.replicas = next.replicas.filter((each) => each.service !== name || each.number <= replicas)
  })

const drainH3 = (shop: Shop, db: object) =>
  preview(shop, { verb: 'drain', id: 'host/h3' }, (next) => {
    Object.assign(next.hosts[2]!, { state: 'drained' })
    Object.assign(next.replicas[2]!, db)
  })

/** `db.1` on h3 is the primary. */
const withMembers = (): Shop => {
  const shop = createShop()
  const others = [replica('db', 2, 'h1'), replica('db', 3, 'h2')]
  shop.hosts.replicas.push(...others.map((each) => ({ ...each, primary: false })))
  Object.assign(shop.dbReplica, { primary: true, members_needed: 2 })
  Object.assign(shop.db, { wanted: 3, in_place: true })
  return shop
}

const DB_IS_DOWN = /shop\/db is unavailable [^.]+\. This affects shop\/web\./

describe('the preview of an action', () => {
  test('names a service that is scaled to 0, what needs it, and its URLs', async () => {
    const shop = createShop()
    Object.assign(shop.hosts, { ingress: ingressView(['current'], [urlView()]) })
    assert.match(await scale(shop, 'db', 0), DB_IS_DOWN)
    assert.match(await scale(shop, 'web', 0), /^shop\/web is unavailable .* affects https:\/\/\w/)
    assert.doesNotMatch(await scale(shop, 'web', 1), /unavailable/)
  })

  test('names what a drain takes down: a replica that stops before it moves, or a primary', async () => {
    const shop = createShop()
    assert.doesNotMatch(await drainH3(shop, { host: 'h1' }), /unavailable/)
    Object.assign(shop.db, { in_place: true })
    assert.match(await drainH3(shop, { host: 'h1' }), DB_IS_DOWN)
    assert.doesNotMatch(await drainH3(shop, { stuck: 'stays with its data' }), /unavailable/)
    assert.match(await drainH3(withMembers(), { stuck: 'stops' }), DB_IS_DOWN)
  })

  test('names what a rollback takes down, if the only replica stops first', async () => {
    for (const in_place of [true, false]) {
      const shop = createShop()
      Object.assign(shop.db, { previous: { image: 'db', version: 'b', differs: [], in_place } })
      const text = await preview(shop, { verb: 'rollback', id: 'service/shop/db' })
      assert.equal(DB_IS_DOWN.test(text), in_place)
    }
  })

  test('does not promise that others take over from a primary that restarts last', async () => {
    const shop = withMembers()
    shop.hosts.replicas.reverse()
    assert.match(await preview(shop, { verb: 'restart', id: 'service/shop/db' }), DB_IS_DOWN)
  })
})
