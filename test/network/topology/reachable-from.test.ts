import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { listProxiedServices } from '../../../src/network/topology/proxy-routes.ts'
import type { TopologyService } from '../../../src/network/topology/topology.ts'
import { plan, service, topologyOf } from './topologies.ts'

const blog = service('blog/app', 20, { containers: { 200: {} } })
const db = (reachableFrom: string[], more = {}): TopologyService => ({
  ...service('shop/db', 10, { containers: { 100: {} }, ...more }),
  reachableFrom,
})

describe('a service that names its callers', () => {
  /** What the name leads to, and whether any address of the blog's network does. */
  const fromBlog = (...services: TopologyService[]) => {
    const { resolve, backendsOf, config } = plan([blog, ...services])
    const ways = config.virtualAddresses.filter(
      ({ address, backends }) => address.startsWith('10.2.') && /\.100/.test(`${backends}`),
    )
    return [backendsOf(resolve('10.2.0.200', 'db.shop.serf')?.[0]) ?? [], ways.length]
  }

  for (const callers of [['blog'], ['wiki', 'bl*'], ['*']])
    test(`is reached by a project in ${callers}`, () =>
      assert.deepEqual(fromBlog(db(callers)), [['10.1.0.100'], 1]))

  for (const callers of [[], ['bl'], ['blog2', 'shop*'], ['nodes']])
    test(`has neither a name nor an address for a project that is not in [${callers}]`, () =>
      assert.deepEqual(fromBlog(db(callers)), [[], 0]))

  test('is reached on an internal network too', () =>
    assert.deepEqual(fromBlog(db(['blog'], { on: { inner: {} } })), [['10.3.0.100'], 1]))

  test('is not reached from a network that also has another project', () => {
    const guest = service('wiki/app', 21, { on: { blog_default: {} }, containers: { 201: {} } })
    assert.deepEqual(fromBlog(db(['blog']), guest), [[], 0])
  })

  test('is served to nodes only if it names them', () => {
    const count = (callers: string[]) => listProxiedServices(topologyOf([db(callers)]), []).length
    assert.deepEqual([count([]), count(['*']), count(['nodes'])], [0, 0, 1])
  })
})

test('an outsider reaches a local replica from a stand-in, on the network of its default route', () => {
  const web = service('shop/web', 10, {
    on: { inner: {}, outer: {} },
    containers: { 100: {}, 101: { location: 'remote' } },
  })
  const backendsOf = (one: TopologyService, hasPortTable: boolean) =>
    plan([one], { hasPortTable }).config.outsiderBackends
  assert.deepEqual(backendsOf(web, true), ['10.4.0.100'])
  assert.deepEqual(backendsOf({ ...web, hasOtherUplink: true }, true), [])
  assert.equal(backendsOf(web, false), undefined)
})
